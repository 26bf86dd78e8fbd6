# fleet.bash: ships many small logs as cron does, and compares the result with one zstd file
# for each log. All answers must agree. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

fleet_logs=30 fleet_runs=144 fleet_mb=50
[ -z "${BENCH_LINES-}" ] || fleet_runs=6 fleet_mb=5

# Writes the files $dir/runN, whose lines begin with the number of a log. A request ends
# with its access line, and stays in one log and one run.
divide_into_runs() {
	"$tools/mixed_log" "$fleet_mb" >"$dir/log" || die "mixed_log"
	awk -v logs="$fleet_logs" -v prefix="$dir/run" -v run=0 \
	    -v step=$(($(stat -c %s "$dir/log") / fleet_runs + 1)) '
	    { print requests % logs, $0 >(prefix run); size += length + 1 }
	    / - - / { requests++; if (size >= (run + 1) * step) close(prefix run++) }' "$dir/log"
}

# run_timer UNIT: runs the command of a supplied service on the cluster of $BK_CLUSTER.
run_timer() {
	sed -n 's| -C [^ ]*||; s|^ExecStart=[^ ]*/bk-ledger ||p' "bk-ledger/units/$1.service" |
	    xargs "$bin/bk-ledger" >/dev/null || die "$1.service"
}

# Fills a new cluster. Each run represents five minutes, so the hourly index job follows every
# twelfth run. The last index job comes half an hour before the nightly compaction.
ship_fleet() {
	local port run
	reset_servers
	port=$(t/lib/shell/free-port)
	start_zookeeper "$port"
	BK_CLUSTER=zk://127.0.0.1:$port/l
	bookie_options=(--cluster "$BK_CLUSTER")
	start_bookie b1
	divide_into_runs
	mkdir "$dir/in"
	for ((run = 0; run < fleet_runs; run++)); do
		awk -v to="$dir/in/" '{ print substr($0, length($1) + 2) >>(to $1 ".log") }' \
		    "$dir/run$run"
		one_copy bk-ship 'web.%h.%f' "$dir/in/*.log" || die "bk-ship"
		((run % 12 != 5)) || run_timer bk-index
		flush_bookie
	done
	run_timer bk-compact
	zstd -q -1 "$dir"/in/*.log || die "zstd"
}

# search_fleet OPTION RG_OPTION TEXT: runs both searches on two processors.
search_fleet() {
	local pinned
	pinned=(taskset -c "$(python3 -c \
	    'import os; print(*sorted(os.sched_getaffinity(0))[:2], sep=",")')")
	cost_of ours "${pids[*]}" "${pinned[@]}" "$bin/bk-read" --match 'web.*' "$1" "$3"
	cost_of peer 0 "${pinned[@]}" rg --no-config -zI "$2" "$3" "$dir"/in/*.zst
	is_our_answer <"$dir/peer.out" || die "the answers differ: $3"
}

measure_fleet() {
	local bookie_options id
	local -A cost
	local -x BK_CLUSTER
	ship_fleet
	report ledgers "$("$bin/bk-ledger" list -o '%l\n' | wc -l)"
	while next_round 5; do
		id=$(sed -n '/ - - /{s/.*=//p;q}' "$dir/run$((round * 29 % fleet_runs))")
		search_fleet --find -wF "$id"
		compare "CPU ms, one id" "rg -z" "${cost[ours,cpu]}" "${cost[peer,cpu]}" "<= 0.27"
		search_fleet --grep -e 'POST /api/v1/(basket|booking) HTTP/1.1. 5[0-9][0-9] '
		compare "CPU ms, a scan" "rg -z" "${cost[ours,cpu]}" "${cost[peer,cpu]}" "<= 1.2"
		compare "ms, a scan on two cores" "rg -z" "${cost[ours,wall]}" \
		    "${cost[peer,wall]}" "<= 0.9"
	done
	compare "kB of disk" "zstd -1" "$(data_kb b1)" \
	    "$(du -ck "$dir"/in/*.zst | awk 'END { print $1 }')" "<= 1.5"
	reset_servers
}
