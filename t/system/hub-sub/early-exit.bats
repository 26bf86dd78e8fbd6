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

# open_pipe OPTION...: starts hub-sub as "a", and opens its output as descriptor 7.
open_pipe() {
	rm -f pipe taken
	mkfifo pipe
	start a sh -c 'exec hub-sub -s x "$@" t >pipe' sh "$@"
	exec 7<pipe
}

# read_suspended BYTES SCRIPT: once the pipe holds so many bytes, the script reads. hub-sub
# is left suspended, so that a slow machine makes no difference.
read_suspended() {
	kill -CONT "${pid[a]}"
	wait_until 60 pipe_holds "$1"
	suspend_process a
	bash -c "$2" <&7 >>taken
}

close_pipe() {
	exec 7<&-
	kill -CONT "${pid[a]}"
	await a
}

# read_and_exit BYTES SCRIPT [OPTION...]
read_and_exit() {
	open_pipe "${@:3}"
	read_suspended "$1" "$2"
	close_pipe
}

# read_once: prints what one read with a large buffer gets, on one line.
read_once() {
	timeout 60 dd bs=64k count=1 status=none <&7 | xargs
}

# bats test_tags=quick
@test "head consumes nothing that it has read ahead, and a warning names -c" {
	local options
	minimal_region
	publish_backlog 100
	for options in '' --drain '-c 101' '--window 200' '--shared --window 200'; do
		# shellcheck disable=SC2086 # the options are several words
		read_and_exit 4 'head -n 1' $options
		[ "$status" = 141 ]
		lag_is 100
		grep 'right after reading 2 messages.* use -c' a.log
	done
}

@test "a reader whose buffer ends with a message consumes nothing" {
	minimal_region
	sub -s x -c 0 t
	seq -f %0255g 1000 | hub-pub t
	open_pipe --window 1000
	[ "$(read_once | wc -w)" = 2 ]
	read_suspended 1024 'dd bs=512 count=1 status=none'
	close_pipe
	lag_is 998
}

# bats test_tags=quick
@test "the writes double, the last message is alone, and a read counts after the next" {
	minimal_region
	publish_backlog 18
	open_pipe
	[ "$(read_once)" = '1 2' ]
	[ "$(read_once)" = '3 4 5 6' ]
	wait_until 60 lag_is 16
	[ "$(read_once)" = "$(seq 7 14 | xargs)" ]
	[ "$(read_once)" = '15 16 17' ]
	wait_until 60 lag_is 4
	[ "$(read_once)" = 18 ]
	wait_until 60 lag_is 0
}

# bats test_tags=quick
@test "a reader that fails after a long time gets its last read again" {
	minimal_region
	publish_backlog 100
	open_pipe
	[ "$(read_once)" = '1 2' ]
	[ "$(read_once)" = '3 4 5 6' ]
	wait_until 60 pipe_holds 1
	sleep 0.2 # The reader must outlive the read by more than 50 ms.
	close_pipe
	lag_is 98
}

# bats test_tags=ci
@test "the whole output of -c, and single messages, count at once" {
	minimal_region
	publish_backlog 100
	sub -s x -c 10 t | head -n 10 | cmp - <(seq 10)
	lag_is 90
	read_and_exit 6 'read -r a'
	lag_is 89
	open_pipe
	read_suspended 6 'read -r a'
	read_suspended 3 'read -r b'
	read_suspended 12 'read -r c; read -r d; read -r e'
	close_pipe
	lag_is 84
	read_and_exit 3 'head -n 1' --window 1
	[ "$(<taken)" = 17 ]
	lag_is 83
	run -1 grep 'delivered again' a.log
}

# consumes_in_two_reads N [OPTION...]: head reads twice and exits, which consumes N messages.
consumes_in_two_reads() {
	sub -s x --seek end -c 0 -y -q t
	publish_backlog 100
	sub -s x "${@:2}" t | head -n 3 >taken
	wait_until 60 sub -s x -c 0 t
	lag_is $((100 - $1))
}

# On a slow machine, head may outlive its first read by 50 ms, so that part is repeated.
# bats test_tags=quick
@test "a read of several messages counts only after 50 ms, unless the window is fixed" {
	minimal_region
	wait_until 30 consumes_in_two_reads 0
	consumes_in_two_reads 2 --window 200
}

@test "the bytes of another writer do not make a reader look like the shell" {
	minimal_region
	publish_backlog 100
	open_pipe --window 200
	read_suspended 4 'head -n 1; printf x >pipe'
	kill -CONT "${pid[a]}"
	sleep 0.2 # hub-sub polls at least once.
	close_pipe
	lag_is 100
}

@test "another writer that keeps the pipe full does not stop the output" {
	minimal_region
	publish_backlog 100
	open_pipe
	wait_until 60 pipe_holds 4
	head -c 8000 /dev/zero >pipe
	wait_until 60 pipe_holds $((8000 + 288))
}

# bats test_tags=quick
@test "after SIGTERM or in a pause, the reader comes back for one more message" {
	minimal_region
	publish_backlog 100
	open_pipe -v
	[ "$(read_once)" = '1 2' ]
	kill "${pid[a]}"
	wait_until 60 grep -q 'shutting down' a.log
	[ "$(read_once)" = 3 ]
	await a
	[ "$status" = 0 ]
	lag_is 97
	open_pipe
	wait_until 60 pipe_holds 4
	sub -s x --pause t
	wait_until 60 grep -q 'is paused' a.log
	[ "$(read_once)" = '4 5' ]
	[ "$(read_once)" = 6 ]
	wait_until 60 lag_is 94
}

@test "a consumer that is replaced neither waits for its reader nor writes again" {
	minimal_region
	publish_backlog 100
	open_pipe
	[ "$(read_once)" = '1 2' ]
	sub -s x --force --drain t | cmp - <(seq 100)
	await a
	[ "$status" = 77 ]
	run -1 grep 'timed out' a.log
	prints_nothing cat <&7
}

@test "real readers that fail or are stopped at random lose no message" {
	minimal_region
	python3 -B "$top/t/random/queues/pipes.py" "${SEED:-1}"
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

# bats test_tags=quick
@test "a shell loop that is too fast for every poll repeats nothing" {
	minimal_region
	sub -s x -c 0 t
	seq -f %0300g 100 | hub-pub t
	read_and_exit 602 'read -r a; read -r b'
	lag_is 98
	read_and_exit 602 'head -n 2'
	lag_is 98
}

@test "a shell loop that breaks after a tiny first write repeats nothing" {
	minimal_region
	publish_backlog 100
	read_and_exit 4 'head -n 2'
	lag_is 100
	read_and_exit 4 'read -r a; read -r b'
	lag_is 98
}
