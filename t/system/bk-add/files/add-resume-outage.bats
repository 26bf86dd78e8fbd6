#!/usr/bin/env bats
# bk-ship when the last entry of the previous run cannot be read. That
# entry holds the ledger's length, from which the position in the file follows.
# stores: local

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common

# prints TEXT COMMAND...: the command prints exactly this text.
prints() {
	[ "$("${@:2}" 2>/dev/null)" = "$1" ]
}

bookies_of_ledger() {
	bk-ledger list -o '%b\n' log
}

has_left() {
	local now
	now=$(bookies_of_ledger) && [ "$now" != "$1" ]
}

# Leaves an open ledger whose lines are all on b1, which is down. The last
# fragment is on b2 and is empty.
setup() {
	local first
	enter_own_folder
	new_cluster
	start_bookie b1
	seq 1001 1003 >app.log
	start w bk-ship --plain -E 1 -F log app.log
	wait_until 60 prints "$(cat app.log)" bk-read log
	first=$(bookies_of_ledger)
	start_bookie b2
	suspend_process b2
	stop b1 KILL
	echo 1004 >>app.log
	wait_until 60 has_left "$first"
	stop w KILL
	stop b2 KILL
	start_bookie b2
}

# bats test_tags=slow
@test "a run fails while the last entry is unreachable, and then repeats nothing" {
	run -75 bk-ship --plain -E 1 log app.log
	start_bookie b1
	run -0 bk-ship --plain -E 1 log app.log
	[ -z "$output" ]
	bk-read log | cmp - app.log
}

# bats test_tags=slow
@test "a run warns and stores a ledger's lines again if its last entry is lost" {
	bk-ledger recover -y --lose-entries log
	# Neither another writer nor retention may hide the unknown position.
	bk-add -E 1 -m other log
	bk-ledger truncate -y --count 1 log
	[ "$(bk-read log)" = other ]
	run -0 bk-ship --plain -E 1 log app.log
	[[ $output = *'lines may be repeated in the log'* ]]
	bk-read "$(bk-ledger list -o '%l\n' log | tail -n 1)" | cmp - app.log
	echo 1005 >>app.log
	run -0 bk-ship --plain -E 1 log app.log
	[ -z "$output" ]
	bk-read "$(bk-ledger list -o '%l\n' log | tail -n 1)" | cmp - app.log
}
