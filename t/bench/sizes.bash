# sizes.bash: the resources of a bookie under load, which the sizing advice in
# bk-operate(7) relies on. Loaded by run.
# shellcheck shell=bash disable=SC2154

# processors PID: prints how many processors the process can keep busy, as the CPU
# time of all its threads divided by that of the busiest one.
processors() {
	cat "/proc/$1/task"/*/stat | awk '
	    { sub(/.*\) /, ""); t = $12 + $13; all += t; if (t > most) most = t }
	    END { printf "%.1f", all / most }'
}

# peak PID: prints the peak resident memory in KiB.
peak() { awk '/^VmHWM/ {print $2}' "/proc/$1/status"; }

# load ARGS...: adds entries of 16 bytes to a new bookie, which has the default 64M
# of memory. Sets $pid.
load() {
	reset_servers
	start_bookie b1
	pid=${pids[-1]}
	"$tools/adds" -s 16 "$@" "$address" >/dev/null || die "adds $*"
}

measure_sizes() {
	local few many journal adds=3000000
	while next_round 3; do
		load -n $adds
		report "processors that a bookie can use" "$(processors "$pid")" "<= 2.5"
	done
	few=$(peak "$pid")
	report "peak memory / --memory setting" \
	    "$(awk -v n="$few" 'BEGIN {printf "%.1f", n / 65536}')" "<= 3"
	journal=$(find "$dir/b1" -name 'journal.*' -printf '%s\n' |
	    awk '{n += $1} END {printf "%d", n / 1048576}')
	report "MB of journal" "$journal" "<= 1024"
	kill -TERM "$pid"; wait "$pid"
	report "bytes on disk per entry of 16 bytes" \
	    "$(find "$dir/b1" \( -name '*.log' -o -name '*.index' \) -printf '%s\n' |
	    awk -v n=$adds '{b += $1} END {printf "%.0f", b / n}')" "<= 66"
	load -n $adds -l 1000000
	many=$(peak "$pid")
	report "bytes of memory per ledger" \
	    "$(((many - few) * 1024 / 1000000))" "<= 200"
}
