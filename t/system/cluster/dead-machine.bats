#!/usr/bin/env bats
# One of three machines has died, with a bookie and the writer of a log.
# stores: zk
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookies 3 --gc-interval 100ms
}

has_acknowledged() { [ "$(wc -l <acked)" -eq "$1" ]; }

# lose_machine: leaves 100 lines in an open ledger of the log, and one bookie down.
lose_machine() {
	mkfifo lines
	: >acked
	start writer sh -c 'exec bk-add -E 3 -W 3 -A 2 -T log <lines >acked'
	exec 7>lines
	seq 100 >&7
	wait_until 60 has_acknowledged 100
	stop writer KILL
	stop b1 KILL
}

is_empty() {
	local lines
	lines=$(bk-read log) && [ -z "$lines" ]
}

# bats test_tags=slow,memcheck
@test "readers find the end of a dead writer's ledger while a bookie is down" {
	lose_machine
	run -0 --separate-stderr bk-read --unconfirmed log
	[ "$output" = "$(seq 100)" ]
	bk-ledger list log >ledgers
	[ "$(wc -l <ledgers)" -eq 1 ]
	bk-ledger export log >exported
	bk-ledger import -E 2 -W 2 -A 2 copy <exported
	bk-read copy | cmp - <(seq 100)
}

# bats test_tags=slow,memcheck
@test "the other bookies survive the expiry of a dead writer's ledger" {
	lose_machine
	bk-ledger set -y --keep-time 200ms log
	wait_until 60 is_empty
	bk-add -E 2 -W 2 -A 2 -m alive other
	[ "$(bk-read other)" = alive ]
}
