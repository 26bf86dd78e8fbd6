#!/usr/bin/env bats
# "bk-ledger bookie --accept-damage" covers damage that exists, and never a later loss.
# stores: local zk
# files: in memory

load ../../../lib/shell/common

acceptance=-bk/orders/b1/accept-damage

setup() {
	enter_own_folder
	new_cluster
	start_bookie b1 --id b1
	seq 100 | bk-add -E 1 -W 1 -A 1 log
}

refuses_empty_disk() {
	mv b1 unmounted
	launch_bookie b1 --id b1
	wait_until 60 ready_or_dead b1
	[ ! -s b1.ready ] || fail 'the bookie has started on an empty disk'
	await b1
	[ "$status" -eq 78 ]
}

starts_on_empty_disk() {
	rm -rf b1
	start_bookie b1 --id b1
	grep 'all ledgers are in limbo' b1.log
}

# bats test_tags=quick
@test "for a bookie that is up and intact, the command changes nothing and says so" {
	bk-ledger bookie -n --accept-damage b1 2>&1 | grep 'reported no damage'
	run -0 bk-ledger bookie --accept-damage b1
	[[ $output = *'reported no damage, so nothing was changed'* ]] ||
	    fail 'the command does not say that it changed nothing'
	stop b1 KILL
	refuses_empty_disk
	bk-ledger bookie --accept-damage b1
	starts_on_empty_disk
}

# bats test_tags=ci
@test "damage that a running bookie reports is accepted, but only by a later command" {
	stop b1
	start_bookie b1 --id b1
	bk-ledger bookie --accept-damage b1
	dd if=/dev/zero of=b1/data/current/00000001.log bs=1 seek=100 count=50 conv=notrunc
	run -1 bk-ledger bookie --scrub b1
	run -0 bk-ledger bookie --accept-damage b1
	[[ $output != *'nothing was changed'* ]] || fail 'the reported damage is not accepted'
	bk-ledger compact --status
	stop b1
	starts_on_empty_disk
}

@test "a disk that is replaced under a running bookie counts as damage at once" {
	mv b1 replaced
	bk-ledger bookie --accept-damage b1
	await b1
	starts_on_empty_disk
}

@test "a bookie that was only silent withdraws the acceptance" {
	suspend_process b1
	bk-ledger bookie --accept-damage b1
	tree-check "$BK_CLUSTER" get $acceptance
	kill -CONT "${pid[b1]}"
	wait_until 60 grep -q 'withdrew --accept-damage' b1.log
	stop b1 KILL
	refuses_empty_disk
}

# bats test_tags=quick
@test "a running bookie without damage withdraws the acceptance" {
	tree-check "$BK_CLUSTER" touch $acceptance
	# The bookie has seen that node when it responds to a later command.
	bk-ledger compact --status
	stop b1 KILL
	refuses_empty_disk
}

# bats test_tags=quick
@test "an unchecked acceptance counts only if the bookie has not run since" {
	stop b1
	tree-check "$BK_CLUSTER" touch $acceptance
	starts_on_empty_disk
	stop b1
	tree-check "$BK_CLUSTER" touch $acceptance
	# A bookie that keeps running writes this record again.
	tree-check "$BK_CLUSTER" touch -bk/generations/b1
	refuses_empty_disk
	run ! tree-check "$BK_CLUSTER" get $acceptance
}

# bats test_tags=quick
@test "a repair of the accepted damage withdraws the acceptance" {
	start_bookie b2 --id b2
	bk-ledger replicate --copies 2
	stop b1
	start_bookie b1 --id b1
	dd if=/dev/zero of=b1/data/current/00000001.log bs=1 seek=100 count=50 conv=notrunc
	run -1 bk-ledger bookie --scrub b1
	bk-ledger bookie --accept-damage b1
	tree-check "$BK_CLUSTER" get $acceptance
	bk-ledger replicate
	wait_until 30 grep -q 'withdrew --accept-damage' b1.log || fail 'the acceptance stays'
	stop b1 KILL
	refuses_empty_disk
}
