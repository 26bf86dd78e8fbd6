#!/usr/bin/env bats
# bk-ship -F is suspended at random moments while a rotator reuses three files that begin
# with the same header, as rotatelogs -n 3 -L does.
# limit: 300 s
# suite: long

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation

pause() {
	read -r -t "$1" _ <>"$idle_pipe" || :
}

# Suspends or continues the follower, if it runs.
disturb() {
	[ -n "${pid[add]:-}" ] || return 0
	case $((RANDOM % 4)) in
	0) kill -STOP "${pid[add]}" ;;
	1) kill -CONT "${pid[add]}" && pause "0.00$((RANDOM % 9 + 1))" ;;
	esac
}

# next_file N: reuses the oldest file for a header and N lines.
next_file() {
	local name=logs/app.$((++rotations % 3))
	name=${name%.0}
	tick
	: >"$name"
	disturb
	rm -f "$file"
	ln "$name" "$file"
	disturb
	echo header >>"$name"
	disturb
	seq -f 'line %g' $((written + 1)) $((written += $1)) >>"$name"
	disturb
}

is_accounted_for() {
	grep -q 'may be missing' add.log || [ "$(bk-read "$1" | grep -c ^line)" = "$written" ]
}

@test "every line of a reused file is stored, or a warning reports the loss" {
	local round size rotations written
	for round in {1..100}; do
		rm -f logs/*
		rotations=2 written=0
		for size in 5 40 400; do
			next_file "$size"
			bk-ship --plain "log$round" "$file"
		done
		start add bk-ship --plain -F -vv "log$round" "$file"
		pause "0.0$((RANDOM % 9))"
		for size in 1 40 10 400 2; do
			next_file "$size"
		done
		kill -CONT "${pid[add]}"
		wait_until 20 is_accounted_for "log$round"
		stop add
	done
}
