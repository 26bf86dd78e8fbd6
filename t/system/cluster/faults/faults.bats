#!/usr/bin/env bats
# Bookies and writers are killed, suspended, slowed down or given disk errors
# while entries are written. No acknowledged entry is lost or reordered.
#
# The cases that attach strace to a running bookie are tagged root, because many
# systems allow that only to root.
# stores: local zk
# limit: 300 s
# sanitizers

load ../../../lib/shell/common
load ../../../lib/shell/faults

setup() {
	enter_own_folder
	new_cluster
}

# begin_load_with_spares N NAME OPTION...: starts a writer on b1, b2 and b3, and then
# N spare bookies, which are therefore not in its ensemble.
begin_load_with_spares() {
	local i
	start_bookies 3
	wait_until 60 has_bookies 3
	begin_load "${@:2}"
	for ((i = 4; i <= 3 + $1; i++)); do
		start_bookie "b$i"
	done
	wait_until 60 has_bookies $((3 + $1))
}

# bats test_tags=ci
@test "a killed bookie is replaced by a spare, and no add fails" {
	begin_load_with_spares 1 one -E 3 -W 3 -A 2
	stop b1 KILL
	await_progress
	end_load
	[ "$status" -eq 0 ]
	check_log one
}

@test "two bookies that are killed at once are replaced by spares" {
	begin_load_with_spares 2 two -E 3 -W 3 -A 2
	kill -KILL "${pid[b1]}" "${pid[b2]}"
	await_progress
	end_load
	[ "$status" -eq 0 ]
	# The writer skips b3 if it stalls for a second. Only b1 and b2 have those entries.
	if grep "bookie 127.0.0.1:${port[b3]} failed" add.log; then
		start_bookie b1
		await_registration b1
	fi
	check_log two
}

# bats test_tags=slow
@test "without a spare, a writer continues on two of three bookies and exits 75 on one" {
	start_bookies 3
	wait_until 60 has_bookies 3
	begin_load left -E 3 -W 3 -A 2
	stop b1 KILL
	await_progress
	stop b2 KILL
	# The writer exits although its input has not ended.
	wait_until 60 has_ended "${pid[add]}"
	end_load
	[ "$status" -eq 75 ]
	start_bookie b2
	start_bookie b1
	await_registration b1 b2
	wait_until 60 has_bookies 3
	bk-ledger close left
	check_log left
}

@test "a suspended bookie is replaced, and its late responses are ignored" {
	begin_load_with_spares 1 still -E 3 -W 3 -A 3
	suspend_process b1
	await_progress
	await_progress
	kill -CONT "${pid[b1]}"
	await_progress
	end_load
	[ "$status" -eq 0 ]
	check_log still
}

# bats test_tags=root
@test "a writer continues while one bookie syncs slowly" {
	start_bookies 3
	wait_until 60 has_bookies 3
	begin_load slow -E 3 -W 3 -A 2
	with_fault b1 fdatasync:delay_enter=1000000 await_progress
	end_load
	[ "$status" -eq 0 ]
	check_log slow
}

@test "a bookie that becomes read-only is replaced, and no entry is lost" {
	begin_load_with_spares 1 readonly -E 3 -W 3 -A 3
	kill -USR2 "${pid[b1]}"
	await_progress
	end_load
	[ "$status" -eq 0 ]
	check_log readonly
}

# bats test_tags=ci
@test "a writer that was fenced while suspended acknowledges nothing more and exits 77" {
	start_bookies 3
	wait_until 60 has_bookies 3
	begin_load stood -E 3 -W 3 -A 2
	suspend_process add
	bk-ledger close --fence stood
	bk-read stood >before
	kill -CONT "${pid[add]}"
	wait_until 60 has_ended "${pid[add]}"
	end_load
	[ "$status" -eq 77 ]
	check_log stood
	bk-read stood | cmp - before
}

@test "a ledger with -E 2 -W 2 -A 2 can be closed while one of its bookies is down" {
	start_bookies 3
	wait_until 60 has_bookies 3
	begin_load both -E 2 -W 2 -A 2
	kill_writer
	stop b1 KILL
	bk-ledger close both
	check_log both
}

# bats test_tags=slow
@test "a ledger with -E 2 -W 2 -A 1 cannot be closed until both of its bookies are up" {
	start_bookies 2
	wait_until 60 has_bookies 2
	begin_load single -E 2 -W 2 -A 1
	kill_writer
	stop b1 KILL
	run -75 bk-ledger close single
	start_bookie b1
	await_registration b1
	wait_until 60 has_bookies 2
	bk-ledger close single
	status=1
	check_log single
}

@test "recovery completes although a connected bookie never responds" {
	start_bookies 3
	wait_until 60 has_bookies 3
	begin_load zombie -E 3 -W 3 -A 2
	kill_writer
	suspend_process b1
	bk-ledger close zombie
	check_log zombie
	kill -CONT "${pid[b1]}"
}

# bats test_tags=root
@test "a failed sync or write makes a bookie exit 74, and the writer continues" {
	local how
	# A fault in the metadata store leads to an orderly exit, at which LeakSanitizer would
	# abort because the process is traced.
	ASAN_OPTIONS+=:detect_leaks=0
	start_bookies 4
	for how in fdatasync:error=EIO:when=3 pwrite64:error=EIO:when=3; do
		wait_until 60 has_bookies 4
		begin_load "io${how%%:*}" -E 4 -W 4 -A 2
		with_fault b1 "$how" wait_until 60 has_ended "${pid[b1]}"
		await b1
		[ "$status" -eq 74 ]
		await_progress
		end_load
		[ "$status" -eq 0 ]
		check_log "io${how%%:*}"
		start_bookie b1
	done
}

@test "writing continues when the clocks jump an hour forwards and backwards" {
	local lib
	lib=$(clock_preload)
	export FAKETIME_TIMESTAMP_FILE=$dir/clock FAKETIME_NO_CACHE=1
	export FAKETIME_DONT_FAKE_MONOTONIC=1
	echo +0 >clock
	LD_PRELOAD=$lib start_bookies 3
	wait_until 60 has_bookies 3
	LD_PRELOAD=$lib begin_load clock -E 3 -W 3 -A 3
	for jump in +3600 -3600 +0; do
		# The programs read the file at any time, so it must never be empty.
		echo $jump >clock.new
		mv clock.new clock
		await_progress
	done
	end_load
	[ "$status" -eq 0 ]
	check_log clock
	[ ! -s b1.log ] || ! grep -i 'warning\|error' b1.log
}

@test "a writer whose ledger is deleted exits 66 and does not recreate it" {
	local id
	start_bookies 3
	wait_until 60 has_bookies 3
	id=$(bk-ledger create -E 3 -W 3 -A 2)
	begin_load "$id"
	bk-ledger delete -y "$id"
	wait_until 60 has_ended "${pid[add]}"
	end_load
	[ "$status" -eq 66 ]
	grep -q "^bk-add: $id: no such ledger" add.log
	run -66 bk-ledger show "$id"
}
