#!/usr/bin/env bats
# After a clean stop of hub-sub, its reader has got each message once and whole.
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/subs
load ../../lib/shell/jobs

# publish_lines N SIZE: publishes the file "input", with N lines of SIZE bytes.
publish_lines() {
	perl -e 'printf "%0*d\n", $ARGV[1] - 1, $_ for 1 .. $ARGV[0]' "$1" "$2" >input
	sub -s x -c 0 t
	hub-pub t input
}

# start_piped OPTION...: starts hub-sub as "a", and opens its output as descriptor 7.
start_piped() {
	[ -p pipe ] || mkfifo pipe
	start a sh -c 'exec hub-sub -v -s x "$@" t >pipe' sh "$@"
	exec 7<pipe
}

signal_stop() {
	kill "${pid[a]}"
	wait_until 60 grep -q 'shutting down' a.log
}

@test "a reader that goes on after the signal gets no message twice" {
	minimal_region
	publish_lines 25000 1000
	local mode count=20000 # enough to enlarge the pipe
	for mode in --attach --window=3 --shared; do
		start_piped $mode
		head -c $((count * 1000)) <&7 >>got
		wait_until 60 read -r -t 0 -u 7
		signal_stop
		cat <&7 >>got
		await a
		[ "$status" -eq 0 ]
		count=100
	done
	sub -s x --drain t >>got
	cmp got input
}

@test "stops at random bytes neither repeat, tear nor lose a message" {
	minimal_region
	perl -e 'srand 1; print $_, "x" x (2 ** rand 18), "\n" for 1 .. 300' >input
	sub -s x -c 0 t
	hub-pub t input
	RANDOM=1
	for _ in {1..10}; do
		start_piped
		head -c $((RANDOM * 5 + 1)) <&7 >>got
		signal_stop
		cat <&7 >>got
		await a
		[ "$status" -eq 0 ]
	done
	sub -s x --drain t >>got
	cmp got input
}

# bats test_tags=slow
@test "a reader that is stuck in a message neither blocks the stop nor loses the message" {
	minimal_region
	publish_lines 200 1000
	start_piped
	head -c 2500 <&7 >got
	stop a
	[ "$status" -eq 0 ]
	grep -q 'timed out waiting for the reader.*delivered again: 1$' a.log
	cat got - <&7 | cmp - <(head -n 3 input)
	sub -s x --drain t | cmp - <(tail -n +3 input)
}

# bats test_tags=slow
@test "a reader that does not read again neither blocks the stop nor loses its last read" {
	minimal_region
	publish_lines 200 1000
	start_piped
	head -c 2000 <&7 >got
	stop a
	[ "$status" -eq 0 ]
	grep -q 'timed out waiting for the reader.*delivered again: 2$' a.log
	prints_nothing cat <&7
	lag_is 200
}

@test "a second signal tears no message, even if there is no hub to wait for" {
	minimal_region
	publish_lines 3 1000
	start_piped
	head -c 500 <&7 >got
	stop h1
	local signal
	for signal in STOP TERM INT CONT; do
		kill -$signal "${pid[a]}"
	done
	await a
	cat got - <&7 | cmp - <(head -n 1 input)
}

@test "SIGHUP leaves no message in the pipe for a reader that has read ahead" {
	minimal_region
	publish_lines 200 1000
	mkfifo pipe
	start a env --default-signal sh -c 'exec hub-sub -s x t >pipe'
	exec 7<pipe
	head -c 2000 <&7 >got
	stop a HUP
	prints_nothing cat <&7
	lag_is 200
}

@test "hub-sub's own notice of a stop does not keep the messages in the pipe" {
	local line
	minimal_region
	publish_lines 200 1000
	mkfifo pipe
	start a sh -c 'exec hub-sub -v -s x t >pipe 2>&1'
	exec 7<pipe
	until [[ $line = 0* ]]; do read -r -t 60 -u 7 line; done
	wait_until 60 lag_is 199
	stop a
	run -1 grep ^0 <&7
	lag_is 199
}

@test "a stop takes nothing from a pipe that holds the output of another writer" {
	minimal_region
	publish_backlog 3
	start_piped
	wait_until 60 read -r -t 0 -u 7
	echo other >pipe
	signal_stop
	cat <&7 >got
	await a
	sub -s x --drain t >>got
	[ "$(sort got | xargs)" = '1 2 3 other' ]
}

# bats test_tags=slow
@test "with --ack=fd, a stop waits while the reader works through its own buffer" {
	minimal_region
	publish_backlog 100
	mkfifo ids
	start_piped --ack=fd:8 -o '%i\n' 8<>ids
	head -c 18 <&7 >got
	signal_stop
	# In total, this reader takes longer than a stuck one is given.
	perl -pe '$| = 1; select undef, undef, undef, 0.7' got 1<>ids
	await a
	[ "$status" -eq 0 ]
	prints_nothing cat <&7
	lag_is 91
}
