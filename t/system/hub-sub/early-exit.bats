#!/usr/bin/env bats
# A reader that exits early does not take the messages with it that it has read ahead.
# stores: local
# files: in memory

# shellcheck disable=SC2016,SC2154 # inner shells; variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/subs
load ../../lib/shell/jobs

pipe_holds() {
	python3 -c 'import fcntl, sys, termios
unread = fcntl.ioctl(7, termios.FIONREAD, bytes(4))
sys.exit(int.from_bytes(unread, sys.byteorder) < int(sys.argv[1]))' "$1"
}

# read_and_exit BYTES SCRIPT [OPTION...]: once hub-sub has written so many bytes, the script
# reads. hub-sub is suspended meanwhile, so that a slow machine makes no difference.
read_and_exit() {
	rm -f pipe
	mkfifo pipe
	start a sh -c 'exec hub-sub -s x "$@" t >pipe' sh "${@:3}"
	exec 7<pipe
	wait_until 60 pipe_holds "$1"
	suspend_process a
	bash -c "$2" <&7 >taken
	exec 7<&-
	kill -CONT "${pid[a]}"
	await a
}

# bats test_tags=quick
@test "head consumes nothing that it has read ahead, and a warning names -c" {
	local options
	minimal_region
	publish_backlog 100
	for options in '' --drain '-c 101' '--shared --window 200'; do
		# shellcheck disable=SC2086 # the options are several words
		read_and_exit 292 'head -n 1' $options
		[ "$status" = 141 ]
		lag_is 100
		grep 'right after reading 100 messages.* use -c' a.log
	done
}

@test "a reader whose buffer ends with a message consumes nothing" {
	minimal_region
	sub -s x -c 0 t
	seq -f %07g 1000 | hub-pub t
	read_and_exit 8000 'dd bs=4096 count=1 status=none'
	lag_is 1000
}

# bats test_tags=quick
@test "the whole output of -c, and single messages, count at once" {
	minimal_region
	publish_backlog 100
	read_and_exit 21 'head -n 10' -c 10
	[ "$status" = 0 ]
	lag_is 90
	read_and_exit 200 'read -r a'
	lag_is 89
	read_and_exit 200 'read -r a; read -r b; read -r c'
	lag_is 86
	read_and_exit 3 'head -n 1' --window 1
	[ "$(<taken)" = 15 ]
	lag_is 85
	run -1 grep 'delivered again' a.log
}

# Each full window waits for 50 ms, so a slow machine cannot make this test fail.
# bats test_tags=quick
@test "a read of several messages counts only after 50 ms" {
	local began
	minimal_region
	publish_backlog 1000
	began=${EPOCHREALTIME/./}
	sub -s x -c 1000 --window 25 t | cmp - <(seq 1000)
	((${EPOCHREALTIME/./} - began > 1500000))
}

@test "a pipeline that reads to the end repeats nothing" {
	local options
	minimal_region
	for options in --drain '--idle-exit 200ms' '-c 20000' '--shared --drain' \
	    '--shared -c 20000'; do
		publish_backlog 20000
		# shellcheck disable=SC2086 # the options are several words
		sub -s x $options t 2>log | cmp - <(seq 20000)
		lag_is 0
		[ ! -s log ]
	done
}

@test "a reader that stays has consumed all that it has read" {
	minimal_region
	publish_backlog 100
	mkfifo pipe
	start a sh -c 'exec hub-sub -s x t >pipe'
	exec 7<pipe
	head -n 100 <&7 >taken
	wait_until 60 lag_is 0
	exec 7<&-
	await a
	[ ! -s a.log ]
}
