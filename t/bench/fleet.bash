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

# ship_fleet [OPTION...]: fills a new cluster, and runs its timers' commands once.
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
		one_copy bk-add "$@" --host h --resume --line-time --match "$dir/in/*.log" \
		    'web.%h.%f' || die "bk-add"
	done
	"$bin/bk-ledger" index -q --match '*' || die "bk-ledger index"
	"$bin/bk-ledger" compact -q --now || die "bk-ledger compact"
	zstd -q -1 "$dir"/in/*.log || die "zstd"
}

# search_fleet DESCRIPTION TARGET OPTION RG_OPTION TEXT
search_fleet() {
	cost_of ours "${pids[*]}" "$bin/bk-read" --match 'web.*' "$3" "$5"
	cost_of peer 0 rg --no-config -zI "$4" "$5" "$dir"/in/*.zst
	is_our_answer <"$dir/peer.out" || die "the answers differ: $1"
	compare "CPU ms, $1" "rg -z" "${cost[ours,cpu]}" "${cost[peer,cpu]}" "$2"
}

measure_fleet() {
	local bookie_options id
	local -A cost
	local -x BK_CLUSTER
	ship_fleet
	while next_round 5; do
		id=$(sed -n '/ - - /{s/.*=//p;q}' "$dir/run$((round * 29 % fleet_runs))")
		search_fleet "one id" "<= 0.5" --find -wF "$id"
	done
	ship_fleet --reuse-ledger
	report "ledgers, --reuse-ledger" "$("$bin/bk-ledger" list -o '%l\n' | wc -l)" "<= 90"
	while next_round 5; do
		search_fleet "a scan, --reuse-ledger" "<= 1.2" --grep -e \
		    'POST /api/v1/(basket|booking) HTTP/1.1. 5[0-9][0-9] '
	done
	compare "kB of disk, --reuse-ledger" "zstd -1" "$(data_kb b1)" \
	    "$(du -ck "$dir"/in/*.zst | awk 'END { print $1 }')" "<= 1.5"
	reset_servers
}
