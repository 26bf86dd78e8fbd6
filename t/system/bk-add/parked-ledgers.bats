#!/usr/bin/env bats
# A ledger that "bk-add --reuse-ledger" has parked is a finished write for readers and
# for bk-ledger, and is closed when it is due.
# stores: local zk
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookie b1 --gc-interval 100ms
}

add() { bk-add --reuse-ledger "$@" log; }
states_are() { [ "$(bk-ledger list -o '%S:%e\n' log | xargs)" = "$1" ]; }
has_printed() { [ "$(xargs <"$1.out")" = "$2" ]; }

# reads TEXT ARGUMENT...: bk-read succeeds with this output, and without a warning.
reads() {
	timeout 60 bk-read "${@:2}" >read.out 2>&1 && has_printed read "$1"
}

# open_writer TEXT: starts a writer that reads descriptor 6, and stores the text.
open_writer() {
	mkfifo input
	start writer sh -c 'exec bk-add --reuse-ledger -o "%s\n" log <input'
	exec 6>input
	echo "$1" >&6
	wait_until 60 has_printed writer "$1"
}

@test "every way of reading ends at a parked ledger" {
	seq 2 | add
	reads '1 2' --cursor cursor log
	bk-add --reuse-ledger -m x other
	seq 3 4 | add
	states_are PARKED:3
	reads '3 4' -f --cursor cursor log
	reads '' -f --cursor cursor log
	reads '1 2 3 4' -f "$(bk-ledger list -o '%l' log)"
	reads '1 2 3 4' -f --since 1h log
	reads '' --until 1h log
	reads 4 -f -n 1 log
	reads '1 2 3' --count 3 log
	reads '1 2 x 3 4' --merge -o '%s\n' log other
	run -0 libbk_select read log 'last 1'
	[ "$output" = 4 ]
}

@test "-f ends when the writer parks, and -F continues with later writers" {
	add -m 1
	start all bk-read -F log
	wait_until 60 has_printed all 1
	open_writer 2
	start one bk-read -f log 6>&-
	wait_until 60 has_printed one '1 2'
	echo 3 >&6
	exec 6>&-
	await writer
	await one
	[ "$status" -eq 0 ]
	has_printed one '1 2 3'
	bk-add -m 4 log
	wait_until 60 has_printed all '1 2 3 4'
	[ ! -s all.log ]
}

@test "a claimed ledger is not finished or due, even after its writer has crashed" {
	add -m 1
	open_writer 2
	start reader bk-read -f log 6>&-
	wait_until 60 has_printed reader '1 2'
	with_clock +2d bk-ledger compact
	stop writer KILL
	[ "$(bk-ledger list -o '%S' log)" = OPEN ]
	add -m 3
	await reader
	has_printed reader '1 2 3'
}

@test "the entries after an outdated note are read, exported and kept" {
	export BK_CLUSTER=local:$dir/embedded
	start_bookie b2
	add -m 1
	stop b2
	cp -a embedded older
	start_bookie b2
	add -m 2
	stop b2
	rm -r embedded
	mv older embedded
	start_bookie b2
	states_are PARKED:0
	reads '1 2' log
	reads '1 2' -f log
	bk-ledger export log | bk-ledger import copy
	reads '1 2' copy
	bk-ledger set --roll-time 1s log
	wait_until 60 states_are CLOSED:1
}

@test "bk-ledger reports and copies a parked ledger without closing it" {
	seq 3 | add --keep-time 30d
	bk-ledger show -J "$(bk-ledger list -o '%l' log)" |
	    jq -e '.state == "PARKED" and .last == 2 and .length == 3'
	bk-ledger logs -J | jq -e '.entries == 3'
	start repair bk-ledger replicate --follow
	wait_until 60 sh -c 'bk-ledger status >report 2>&1'
	run -1 grep -E 'recover|still open' report
	for command in 'check log' compact 'replicate log' 'backup saved' \
	    'truncate -y --count 0 log'; do
		# shellcheck disable=SC2086 # the command is split into words
		run -0 bk-ledger $command
		[[ $output != *recover* && $output != *'still open'* ]]
	done
	states_are PARKED:2
	export BK_CLUSTER=local:$dir/second
	start_bookie b2
	bk-ledger restore saved
	states_are CLOSED:2
	reads '1 2 3' -f log
}

@test "compact closes a parked ledger only when it is due" {
	add -m 1
	with_clock +23h bk-ledger compact
	with_clock +25h bk-ledger compact -n
	states_are PARKED:0
	with_clock +25h bk-ledger compact
	states_are CLOSED:0
}

@test "bookies close a due ledger of a log without limits, whatever its writer's clock" {
	with_clock -2d bk-add --reuse-ledger -m 1 log
	wait_until 60 states_are CLOSED:0
	with_clock +9d bk-add --reuse-ledger -m 2 log
	wait_until 60 states_are 'CLOSED:0 CLOSED:0'
}

@test "the local cluster closes a due ledger" {
	unset BK_CLUSTER BK_CONFIG
	add -m 1
	bk-ledger set --roll-time 1s log
	wait_until 60 states_are CLOSED:0
}

@test "the expiry of a parked ledger is a gap only for a reader that missed entries" {
	add -m 1
	reads 1 --cursor behind log
	add -m 2
	reads '1 2' --cursor current log
	start all bk-read -F log
	wait_until 60 has_printed all '1 2'
	suspend_process all
	bk-ledger set -y --keep-time 200ms log
	wait_until 60 states_are CLOSED:-1
	kill -CONT "${pid[all]}"
	bk-ledger set --keep-time 0 log
	add -m 3
	reads 3 --cursor current log
	run ! bk-read --cursor behind log
	[[ $output = *'entries may be missing'* ]]
	wait_until 60 has_printed all '1 2 3'
	run -1 grep skipped all.log
}

@test "a parked ledger counts towards --keep-size, and a cursor survives the truncation" {
	add -m 1
	reads 1 --cursor cursor log
	bk-ledger close log
	seq 1000 | add
	bk-ledger set -y --keep-size 2k log
	wait_until 60 states_are PARKED:999
	reads "$(seq 1000 | xargs)" --cursor cursor log
}

@test "the deletion of a parked log is not reported as a truncation" {
	add -m 1
	start all bk-read -F log
	wait_until 60 has_printed all 1
	bk-ledger delete -y log
	add -m 2
	wait_until 60 has_printed all '1 2'
	run -1 grep truncation all.log
}

@test "a repair closes a parked ledger early" {
	start_bookie b2
	add -E 2 -W 2 -A 2 -m 1
	start_bookie b3
	stop b1
	bk-ledger replicate log
	states_are CLOSED:0
	stop b2
	reads 1 log
}

@test "the bookie of a parked ledger can be retired" {
	add -m 1
	start_bookie b2
	bk-ledger bookie --retire --wait -y "127.0.0.1:${port[b1]}"
	stop b1
	reads 1 -f log
}
