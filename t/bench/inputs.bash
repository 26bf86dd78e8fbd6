# inputs.bash: the log files that the commands are measured with, and functions that
# time a command. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

access_lines=${BENCH_LINES:-3000000}

# access_log LINES: prints a web server's log with random clients, paths and sizes.
# A line has about 108 bytes.
access_log() {
	awk -v lines="$1" 'function below(n) { return int(rand() * n) }
	BEGIN {
		srand(1)
		split("200 200 200 404 500", status)
		for (i = 0; i < lines; i++)
			printf "10.%d.%d.%d - - [24/Dec/2026:10:%02d:%02d +0000] " \
			    "\"GET /api/v1/items/%d HTTP/1.1\" %d %d \"-\" " \
			    "\"curl/7.88.1\"\n", below(4), below(256), below(256),
			    i / 60000 % 60, i / 1000 % 60, below(1000000),
			    status[1 + below(5)], below(9000)
	}'
}

# link_access_log FILE: makes FILE an access log of $access_lines lines. All measurements
# share its contents, so it must not be changed.
link_access_log() {
	if [ ! -e "$work/access.log" ]; then
		access_log "$access_lines" >"$work/access.new" || die "cannot write the log"
		sync "$work/access.new"
		mv "$work/access.new" "$work/access.log"
	fi
	[ -e "$1" ] || ln "$work/access.log" "$1"
}

# million_lines FILE: writes the first million lines of the access log, which are 108 MB.
million_lines() {
	link_access_log "$dir/access.log"
	head -n 1000000 "$dir/access.log" >"$1" && sync "$1"
}

# repeated N FILE: prints the file N times.
repeated() {
	local i
	for ((i = 0; i < $1; i++)); do cat "$2"; done
}

# Prints the text logs in /var/log, repeated to 200 MB. Empty lines are left out,
# because kcat does not send them.
machine_log() {
	cat /var/log/*.log /var/log/apt/*.log 2>/dev/null | grep -a . >"$dir/sample"
	[ -s "$dir/sample" ] || die "/var/log has no readable log"
	repeated $((200000000 / $(stat -c %s "$dir/sample") + 1)) "$dir/sample"
}

# duration COMMAND...: runs the command and prints its milliseconds.
duration() {
	local began=${EPOCHREALTIME/[.,]/}
	"$@" >/dev/null || die "$*"
	awk -v us=$((${EPOCHREALTIME/[.,]/} - began)) 'BEGIN {print us / 1000}'
}

# median_ms COMMAND...: prints the median duration of 11 runs.
median_ms() {
	local began
	for _ in $(seq 11); do
		began=${EPOCHREALTIME/[.,]/}
		"$@" >/dev/null 2>&1 </dev/null || die "$*"
		echo $((${EPOCHREALTIME/[.,]/} - began))
	done | median | awk '{printf "%.1f\n", $1 / 1000}'
}

# per_second MS: prints the rate at which the access log's lines were processed.
per_second() { awk -v n="$access_lines" -v ms="$1" 'BEGIN {print n * 1000 / ms}'; }

# line_rate COMMAND...: runs a command on the access log and prints its lines per second.
line_rate() {
	local ms
	ms=$(duration "$@") && per_second "$ms"
}

# prints FILE COMMAND...: succeeds if the output of the command equals the file.
prints() { "${@:2}" | cmp - "$1" >&2; }

# one_copy PROGRAM ARGS...: runs a program whose ledgers have one replica.
one_copy() { "$bin/$1" -E 1 -W 1 -A 1 "${@:2}"; }

# data_kb NAME: stops the last bookie, which flushes its journal, and prints the
# size of its files without the journal and the reserve of disk space.
data_kb() {
	kill -TERM "${pids[-1]}"
	while kill -0 "${pids[-1]}" 2>/dev/null; do sleep 0.05; done
	du -sk --exclude='journal.*' --exclude=ballast "$dir/$1" | cut -f1
}
