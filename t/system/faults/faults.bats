#!/usr/bin/env bats
# Bookies and writers that are killed, stopped, slow or fail on their disks,
# while entries are written: nothing acknowledged is lost or out of order.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2154 # variables of lib
load ../../lib/shell/common
load ../../lib/shell/faults

setup() {
	enter_own_folder
	new_cluster
}

@test "7.2-1: a member is killed, with a spare: it is replaced, no add fails" {
	start_bookies 4
	wait_until 60 listed 4
	begin_load one -E 3 -W 3 -A 2
	stop b1 KILL
	moves
	end_load
	[ "$status" -eq 0 ]
	keeps one
}

@test "7.2-3: two members are killed at once, with spares" {
	start_bookies 5
	wait_until 60 listed 5
	begin_load two -E 3 -W 3 -A 2
	kill -KILL "${pid[b1]}" "${pid[b2]}"
	moves
	end_load
	[ "$status" -eq 0 ]
	keeps two
}

@test "7.2-2: without a spare it goes on with two of three; with one it stops" {
	start_bookies 3
	wait_until 60 listed 3
	begin_load left -E 3 -W 3 -A 2
	stop b1 KILL
	moves
	stop b2 KILL
	# It gives up with lines still coming.
	wait_until 60 has_ended "${pid[add]}"
	end_load
	[ "$status" -eq 75 ]
	start_bookie b2
	start_bookie b1
	wait_until 60 listed 3
	bk-ledger close left
	keeps left
}

@test "7.2-9: a member that stands still is replaced, and what it says later is nothing" {
	start_bookies 4
	wait_until 60 listed 4
	begin_load still -E 3 -W 3 -A 3
	stand_still b1
	moves
	moves
	kill -CONT "${pid[b1]}"
	moves
	end_load
	[ "$status" -eq 0 ]
	keeps still
}

@test "7.2-11: one slow sync delays nobody" {
	start_bookies 3
	wait_until 60 listed 3
	begin_load slow -E 3 -W 3 -A 2
	injected b1 fdatasync:delay_enter=1000000 moves
	end_load
	[ "$status" -eq 0 ]
	keeps slow
}

@test "7.2-12: a member that turns read-only is replaced, and still read" {
	start_bookies 4
	wait_until 60 listed 4
	begin_load readonly -E 3 -W 3 -A 3
	kill -USR2 "${pid[b1]}"
	moves
	end_load
	[ "$status" -eq 0 ]
	keeps readonly
}

@test "7.2-14: a writer that stood still while another closed: 77, and no ack after" {
	start_bookies 3
	wait_until 60 listed 3
	begin_load stood -E 3 -W 3 -A 2
	stand_still add
	bk-ledger close --fence stood
	bk-read stood >before
	kill -CONT "${pid[add]}"
	end_load
	[ "$status" -eq 77 ]
	keeps stood
	bk-read stood | cmp - before
}

@test "7.2-19: 2/2/2 with a member dead can be closed, with a spare" {
	start_bookies 3
	wait_until 60 listed 3
	begin_load both -E 2 -W 2 -A 2
	kill_load
	stop b1 KILL
	bk-ledger close both
	keeps both
}

@test "7.2-18: 2/2/1 with a member dead cannot, until it is back" {
	start_bookies 2
	wait_until 60 listed 2
	begin_load single -E 2 -W 2 -A 1
	kill_load
	stop b1 KILL
	run -75 bk-ledger close single
	start_bookie b1
	wait_until 60 listed 2
	bk-ledger close single
	# The killed bookie's session expires about now, which unlists it briefly.
	! grep -q 'registration stands' b1.log ||
	    wait_until 60 grep -q registered b1.log
	status=1
	keeps single
}

@test "7.2-23: a member that is connected and never answers does not hold recovery up" {
	start_bookies 3
	wait_until 60 listed 3
	begin_load zombie -E 3 -W 3 -A 2
	kill_load
	stand_still b1
	bk-ledger close zombie
	keeps zombie
	kill -CONT "${pid[b1]}"
}

@test "7.2-13: a failed sync or write ends the bookie with 74; the writer goes on, and it starts well" {
	local how
	start_bookies 4
	for how in fdatasync:error=EIO:when=3 pwrite64:error=EIO:when=3; do
		wait_until 60 listed 4
		begin_load "io${how%%:*}" -E 4 -W 4 -A 2
		injected b1 "$how" wait_until 60 has_ended "${pid[b1]}"
		await b1
		[ "$status" -eq 74 ]
		moves
		end_load
		[ "$status" -eq 0 ]
		keeps "io${how%%:*}"
		start_bookie b1
	done
}

@test "7.2-42: clocks of a bookie and of a writer jump an hour, both ways" {
	local lib
	lib=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1)
	export FAKETIME_TIMESTAMP_FILE=$dir/clock FAKETIME_NO_CACHE=1
	export FAKETIME_DONT_FAKE_MONOTONIC=1
	echo +0 >clock
	LD_PRELOAD=$lib start_bookies 3
	wait_until 60 listed 3
	LD_PRELOAD=$lib begin_load clock -E 3 -W 3 -A 3
	for jump in +3600 -3600 +0; do
		echo $jump >clock
		moves
	done
	end_load
	[ "$status" -eq 0 ]
	keeps clock
	[ ! -s b1.log ] || ! grep -i 'warning\|error' b1.log
}

@test "7.2-41: a ledger that is deleted under its writer ends it, and is not made again" {
	local id
	start_bookies 3
	wait_until 60 listed 3
	id=$(bk-ledger create -E 3 -W 3 -A 2)
	begin_load "$id"
	bk-ledger delete -y "$id"
	wait_until 60 has_ended "${pid[add]}"
	end_load
	[ "$status" -eq 66 ]
	grep -q "^bk-add: $id: no such ledger" add.log
	run -66 bk-ledger show "$id"
}
