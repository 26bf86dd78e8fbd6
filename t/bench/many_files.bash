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

# The reference release prints a byte for each stored line.
count_stored() {
	if [ -s "$dir/stored" ]; then
		stat -c %s "$dir/stored"
	elif [ "$is_reference" = no ]; then
		"$bin/bk-ledger" logs --cluster "local:$dir/store" -o '%e\n' |
		    awk '{ n += $1 } END { print n + 0 }'
	else
		echo 0
	fi
}

await_appended() {
	until (($(count_stored) == appended)); do
		kill -0 "$pid" || die "the shipper has exited"
		sleep 0.2
	done
}

# follow_many PROGRAMS: starts that folder's shipper on a new cluster and new files, and
# waits until it has stored them. Sets $pid.
follow_many() {
	local ship=("$1/bk-ship" --plain 'm.%f' "$dir/logs/*.log")
	# The reference release has no bk-ship.
	is_reference=no
	[ -x "$1/bk-ship" ] ||
	    is_reference=yes ship=("$1/bk-add" -o . --match "$dir/logs/*.log" 'm.%f')
	reset_servers
	mkdir "$dir/logs"
	appended=0
	append_lines
	bin=$1 start_bookie b1
	: >"$dir/stored"
	"${ship[0]}" --cluster "local:$dir/store" -E 1 -F "${ship[@]:1}" >"$dir/stored" &
	pids+=("$((pid = $!))")
	await_appended
}

# The processor time includes that of publishing the last entries to readers.
measure_first_start() {
	local top=$PWD release=673c61b9 optimized=yes old programs pid appended ms
	# shellcheck source=/dev/null
	. t/lib/shell/releases.bash
	build_release >&2 || die "cannot build release $release"
	while next_round 5; do
		ms=()
		for programs in "$bin" "$old"; do
			follow_many "$programs"
			sleep 1
			ms+=($(($(ticks "$pid") * 1000 / $(getconf CLK_TCK))))
		done
		compare "CPU ms, first start on 1,000 files" "release 0.3.0" "${ms[@]}" "<= 0.5"
	done
	reset_servers
}

# Each file gains a line a second for ten minutes.
measure_slow_files() {
	local pid appended began early=
	follow_many "$bin"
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
