# line_time.bash: the cost of bk-add --line-time --multiline. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

# add_mixed_log [OPTION...]: stores the input on a new bookie. Sets $cost to the
# milliseconds, the processor milliseconds of bk-add, and the KiB on disk.
add_mixed_log() {
	local TIMEFORMAT='%3R %3U %3S' times
	reset_servers
	start_bookie b1
	times=$({ time one_copy bk-add -q "$@" app "$work/mixed.log"; } 2>&1) || die "$times"
	prints "$work/mixed.log" "$bin/bk-read" app || die "read-back"
	data_kb b1 >"$dir/size"
	read -ra cost < <(awk '{print 1000 * $1, 1000 * ($2 + $3), $4}' <<<"$times $(<"$dir/size")")
}

measure_line_time() {
	local -x BK_CLUSTER=local:$dir/store
	local cost plain
	"$tools/mixed_log" "${BENCH_MB:-500}" >"$work/mixed.log" || die "mixed_log"
	sync "$work/mixed.log"
	while next_round 3; do
		add_mixed_log
		plain=("${cost[@]}")
		add_mixed_log --line-time --multiline
		compare "ms, --line-time --multiline" bk-add "${cost[0]}" "${plain[0]}" "<= 1.3"
		compare "CPU ms, --line-time --multiline" bk-add "${cost[1]}" "${plain[1]}" "<= 1.3"
		compare "KiB, --line-time --multiline" bk-add "${cost[2]}" "${plain[2]}" "<= 1.1"
	done
	rm "$work/mixed.log"
}
