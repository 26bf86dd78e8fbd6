#!/usr/bin/env bats
# bk-read -f and -F with several logs, and with --wait during outages of bookies.
# stores: local zk
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookies 1
}

add() {
	bk-add -E 1 -W 1 -A 1 "$@"
}

# open_writer NAME: starts a writer of the log NAME that reads from descriptor 6.
open_writer() {
	mkfifo pipe
	start writer sh -c 'exec bk-add -E 1 -W 1 -A 1 "$0" <pipe' "$1"
	exec 6>pipe
}

has_line() {
	grep -qx "$1" reader.out
}

# entries_of NAME FILE...: prints the entries of one log from lines "NAME ENTRY".
entries_of() {
	sed -n "s/^$1 //p" "${@:2}"
}

@test "-F prints new entries of each log while the others are idle or missing" {
	seq 3 | add a
	seq 4 6 | add b
	start reader bk-read -F --wait -n 1 -o '%n %s\n' later a b a
	wait_until 60 has_line 'a 3'
	wait_until 60 has_line 'b 6'
	add -m 7 b
	wait_until 60 has_line 'b 7'
	seq 8 9 | add later
	wait_until 60 has_line 'later 9'
	[ "$(sort reader.out | tr '\n' ,)" = 'a 3,b 6,b 7,later 8,later 9,' ]
}

@test "-f ends after the last writer, and exits 66 if one log was missing" {
	add -m whole closed
	open_writer open
	echo first >&6
	bk-read --wait -f -c 1 open
	start reader bk-read -f -J missing open closed 6>&-
	wait_until 60 grep -q '"whole"' reader.out
	echo last >&6
	exec 6>&-
	await reader
	[ "$status" -eq 66 ]
	grep -q '^bk-read: missing: no such named log' reader.log
	[ "$(jq -r '.name + " " + .payload' reader.out | sort | tr '\n' ,)" = \
	    'closed whole,open first,open last,' ]
}

@test "logs with a backlog share a slow consumer, and their lines stay whole" {
	local log
	seq -f %0999.0f 3000 >expected
	for log in a b c; do
		add $log <expected
	done
	bk-read -f -o '%n %s\n' a b c | perl -pe 'select undef, undef, undef, 0.001
	    if $. % 10 == 0' >got
	for log in a b c; do
		entries_of $log got | cmp - expected
		[ "$(head -n 4500 got | grep -c "^$log")" -ge 750 ]
	done
}

# bats test_tags=ci
@test "-c counts all logs together, and --cursor resumes each of them" {
	local log round
	for log in a b c; do
		seq 100 | add $log
	done
	for round in 1 2 3 4; do
		bk-read -F -c 70 --cursor cursor -o '%n %s\n' a b c >>got
		[ "$(wc -l <got)" -eq $((round * 70)) ]
		[ "$(grep -c '^[abc]' cursor)" -eq 3 ]
	done
	start reader bk-read -F --cursor cursor -o '%n %s\n' a b c
	for log in a b c; do
		add -m 101 $log
		wait_until 60 has_line "$log 101"
	done
	stop reader
	[ "$status" -eq 143 ]
	prints_nothing bk-read --cursor cursor a b c
	for log in a b c; do
		entries_of $log got reader.out | cmp - <(seq 101)
	done
}

@test "-F with several logs ends by SIGPIPE when its consumer exits, and skips nothing" {
	local log
	for log in a b; do
		seq 50000 | add $log
	done
	run -141 timeout 60 bash -o pipefail -c \
	    'bk-read -F --cursor cursor -o "%n %s\n" a b | head -c 1 >/dev/null'
	bk-read --cursor cursor -o '%n %s\n' a b >got
	for log in a b; do
		entries_of $log got | cmp - <(seq 50000)
	done
}

# start_with_clock NAME COMMAND...: starts a command whose clock skip_an_hour moves.
start_with_clock() {
	[ -e clock ] || echo +0 >clock
	start "$1" env FAKETIME_TIMESTAMP_FILE="$dir/clock" FAKETIME_NO_CACHE=1 \
	    LD_PRELOAD="$(clock_preload)" "${@:2}"
}

skip_an_hour() {
	echo +1h >clock.new
	mv clock.new clock
}

# bats test_tags=ci
@test "-F --wait outlasts a long outage of the bookies, and reports it once" {
	seq 3 | add a
	seq 4 6 | add b
	stop b1 KILL
	start_with_clock unlimited bk-read -F --wait -c 6 a b
	start_with_clock limited bk-read -F --wait=2m a b
	wait_until 60 grep -q 'its bookies are not responding' unlimited.log
	wait_until 60 grep -q 'its bookies are not responding' limited.log
	skip_an_hour
	await limited
	[ "$status" -eq 69 ]
	start_bookie b1
	await unlimited
	[ "$status" -eq 0 ]
	sort unlimited.out | cmp - <(seq 6)
	[ "$(grep -c ' a: .*; trying again$' unlimited.log)" -eq 1 ]
	[ "$(grep -c ' a: the outage is over' unlimited.log)" -eq 1 ]
}

@test "the limit of --wait does not end a follower that is idle during an outage" {
	open_writer log
	echo one >&6
	start_with_clock reader bk-read -F --wait=1m log 6>&-
	wait_until 60 has_line one
	stop writer KILL
	stop b1 KILL
	# Each failing command gives the reader time to notice the preceding event.
	run ! add --wait=1s -m lost other
	skip_an_hour
	run ! add --wait=2s -m lost other
	start_bookie b1
	add --wait -m two log
	wait_until 60 has_line two
	[ "$(cat reader.out)" = $'one\ntwo' ]
}

@test "-F --wait does not wait after a wrong password" {
	echo right >right
	echo wrong >wrong
	chmod 600 right wrong
	add --password-file right -m secret log
	run -77 timeout 60 bk-read -F --wait --password-file wrong log
}

has_closed_ledger() {
	bk-ledger list "$1" | grep -q CLOSED
}

@test "-f keeps following a writer that has closed its ledger while idle" {
	mkfifo pipe
	start writer sh -c 'exec bk-add -E 1 -W 1 -A 1 --roll-time 1s log <pipe'
	exec 6>pipe
	echo one >&6
	bk-read --wait -f -c 1 log
	wait_until 60 has_closed_ledger log
	start reader bk-read -f log 6>&-
	wait_until 60 has_line one
	echo two >&6
	exec 6>&-
	await reader
	[ "$status" -eq 0 ]
	[ "$(cat reader.out)" = $'one\ntwo' ]
}

# bats test_tags=store:local,ci
@test "-F --wait restarts killed local bookies for all of its logs" {
	local log
	unset BK_CLUSTER
	seq -f %0999.0f 3000 >expected
	for log in a b; do
		bk-add -q --compression none $log <expected
	done
	mkfifo pipe
	start reader sh -c 'exec bk-read -F --wait -c 6000 -o "%n %s\n" a b >pipe'
	exec 6<pipe
	IFS= read -r log <&6
	bk-ledger bookies -o '%p\n' | xargs kill -KILL
	{
		echo "$log"
		timeout 60 cat <&6
	} >got
	entries_of a got | cmp - expected
	entries_of b got | cmp - expected
}

# opens_of_cursor ARGUMENT...: prints how often bk-read opens the cursor file. The first open
# in each quarter of a second is not counted, because bk-read saves the file at that interval.
opens_of_cursor() {
	ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 strace -f -ttt --seccomp-bpf -o trace -e openat \
	    bk-read --cursor cursor --match 'log.*' "$@" >out
	awk '/"cursor"/ { n++; if (!seen[int($2 * 4)]++) n-- } END { print n + 0 }' trace
}

@test "the cursor file of many logs is not read and written for each of them" {
	mkdir in
	for i in {1..60}; do echo "$i" >"in/$i"; done
	bk-ship --plain -E 1 log.%f "$PWD/in/*"
	for options in '-n 1' '--merge -n 1' '-c 1'; do
		rm -f cursor
		# shellcheck disable=SC2086 # The options are split on purpose.
		(($(opens_of_cursor $options) < 10))
		[ "$(grep -c ^log cursor)" -eq 60 ]
		mv out first
		(($(opens_of_cursor) < 10))
		sort -n first out | cmp - <(seq 60)
	done
}

@test "a log that is named twice continues at its unwritten position" {
	add -m 1 a
	add -m 2 b
	[ "$(bk-read --cursor cursor a b b a | xargs)" = '1 2' ]
}
