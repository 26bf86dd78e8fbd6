# shipping.bash: the cost of storing each line of a file exactly once. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# Compares the first run of bk-ship with a plain bk-add of the same file.
measure_resume() {
	local -x BK_CLUSTER=local:$dir/store
	reset_servers
	link_access_log "$dir/input"
	start_bookie b1
	# A new bookie is slower, because it is still creating its journal segments.
	one_copy bk-add warm-up "$dir/input" || die "bk-add"
	while next_round 5; do
		compare "lines/s, bk-ship" bk-add \
		    "$(line_rate one_copy bk-ship "resumed$round" "$dir/input")" \
		    "$(line_rate one_copy bk-add "plain$round" "$dir/input")" ">= 0.7"
	done
	prints "$dir/input" "$bin/bk-read" resumed5 || die "read-back"
}

# processor_ms COMMAND...: prints the processor time of the command and its children.
processor_ms() {
	local TIMEFORMAT='%3U %3S' times
	times=$({ time "$@" >/dev/null; } 2>&1) || die "$times"
	awk '{ print 1000 * ($1 + $2) }' <<<"$times"
}

filter_access_log() {
	grep -v 'GET /healthz' "$dir/input" | sed -E 's/(token=)[^&" ]+/\1********/g'
}

add_filtered() { filter_access_log | one_copy bk-add "$1"; }

# Ships an access log in which 29% of the lines are health checks, and 2% have a token.
measure_rules() {
	local -x BK_CLUSTER=local:$dir/store LC_ALL=C
	local rules=(--omit 'GET /healthz' --mask 'token=\K[^&"\s]+') ours
	reset_servers
	access_log "$access_lines" | awk 'NR * 37 % 100 < 29 { $7 = "/healthz" }
	    NR * 37 % 100 >= 98 { $7 = $7 sprintf("?token=%08x", NR) } 1' >"$dir/input"
	start_bookie b1
	while next_round 5; do
		ours=$(processor_ms one_copy bk-ship "${rules[@]}" "ruled$round" "$dir/input")
		compare "CPU ms, bk-ship --omit --mask" "no rules" "$ours" \
		    "$(processor_ms one_copy bk-ship "whole$round" "$dir/input")" "<= 1.5"
		compare "CPU ms, those rules" "grep|sed|bk-add" "$ours" \
		    "$(processor_ms add_filtered "piped$round")" "<= 1"
	done
	"$bin/bk-read" ruled1 | cmp -s - <(filter_access_log) || die "read-back"
}

# Ships 10,000 finished files through ZooKeeper, and measures the idle shipper.
measure_dormant() {
	local port files=10000 seconds=30 deadline=$((SECONDS + 900)) i pid before
	port=$(t/lib/shell/free-port)
	local -x BK_CLUSTER=zk://127.0.0.1:$port/l
	reset_servers
	start_zookeeper "$port"
	mkdir -p "$dir"/{b1,logs}
	"$bin/bk-bookied" --listen 127.0.0.1:"$(t/lib/shell/free-port)" --data "$dir/b1/data" \
	    --ports-file "$dir/b1/ports" --ready-fd 5 5>"$dir/b1/ready" >"$dir/b1/log" 2>&1 &
	await_ready b1
	for ((i = 1; i <= files; i++)); do
		echo "$i" >"$dir/logs/job$i.log"
	done
	touch -d '30 days ago' "$dir"/logs/*
	: >"$dir/messages"
	"$bin/bk-ship" -v -E 1 -F 'm.%f' "$dir/logs/*.log" >"$dir/messages" 2>&1 &
	pids+=("$((pid = $!))")
	until (($(grep -c 'released the log' "$dir/messages") >= files)); do
		((SECONDS < deadline)) || die "the files did not become dormant"
		sleep 1
	done
	before=$(ticks "$pid")
	sleep "$seconds"
	# The kernel counts whole ticks, so round up.
	report "% of a core, 10,000 dormant files" "$(awk "BEGIN {
	    print 100 * ($(ticks "$pid") - $before + 1) / $(getconf CLK_TCK) / $seconds }")" "<= 1"
	report "descriptors, 10,000 dormant files" \
	    "$(find "/proc/$pid/fd" -type l | wc -l)" "<= $((files + 30))"
	report "files stored of 10,000, ZooKeeper" \
	    "$("$bin/bk-read" --match 'm.*' | sort | uniq -u | wc -l)" ">= $files"
}
