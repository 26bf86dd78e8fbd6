# many_files.bash: the cost of following 1,000 slow files. Loaded by run.
# shellcheck shell=bash disable=SC2034,SC2154

many_files=1000

# Appends a line of about 100 bytes to each file.
append_lines() {
	local i
	for ((i = 1; i <= many_files; i++)); do
		printf '%d %d %090d\n' "$i" $((appended += 1)) "$RANDOM" >>"$dir/logs/$i.log"
	done
}

count_stored() {
	"$bin/bk-ledger" logs --cluster "local:$dir/store" -o '%e\n' |
	    awk '{ n += $1 } END { print n + 0 }'
}

await_appended() {
	until (($(count_stored) == appended)); do
		kill -0 "$pid" || die "the shipper has exited"
		sleep 0.2
	done
}

# Starts the shipper on a new cluster and new files, and waits until it has stored them.
# Sets $pid.
follow_many() {
	reset_servers
	mkdir "$dir/logs"
	appended=0
	append_lines
	start_bookie b1
	"$bin/bk-ship" --cluster "local:$dir/store" -E 1 -F --plain 'm.%f' "$dir/logs/*.log" \
	    >/dev/null &
	pids+=("$((pid = $!))")
	await_appended
}

# Each file gains a line a second for ten minutes.
measure_slow_files() {
	local pid appended began early=
	follow_many
	began=$SECONDS
	while ((SECONDS - began < 600)); do
		sleep 1 &
		append_lines
		wait $!
		((SECONDS - began < 60)) || early=${early:-$(peak "$pid")}
	done
	await_appended
	report "MB at most, 1,000 slow files" "$(awk "BEGIN { print $(peak "$pid") / 1024 }")" "<= 50"
	compare "kB at most, in ten minutes" "in one minute" "$(peak "$pid")" "$early" "<= 1.1"
	reset_servers
}
