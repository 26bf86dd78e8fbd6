#!/usr/bin/env bats
# Sessions with ZooKeeper that end while everybody works: what takes longer than
# a time-out.
# stores: zk
# limit: 900 s

# shellcheck disable=SC2154 # variables of lib and faults
load ../lib/shell/common
load ../lib/shell/faults

setup() {
	enter_own_folder
	new_cluster
}

@test "a bookie that stands still beyond its session is off the list, and back on it" {
	start_bookies 4 --session-timeout 4s
	wait_until 60 listed 4
	begin_load beyond -E 3 -W 3 -A 2
	kill -STOP "${pid[b1]}"
	wait_until 60 listed 3
	moves
	kill -CONT "${pid[b1]}"
	wait_until 60 listed 4
	moves
	end_load
	[ "$status" -eq 0 ]
	keeps beyond
}

@test "ZooKeeper stands still until all sessions are over: adds go on, all register again" {
	start_bookies 3 --session-timeout 4s
	wait_until 60 listed 3
	begin_load expired -E 3 -W 3 -A 2
	kill -STOP "$ZK_PID"
	local until=$((SECONDS + 25))
	while [ $SECONDS -lt $until ]; do
		moves
		sleep 1
	done
	kill -CONT "$ZK_PID"
	wait_until 60 listed 3
	moves
	end_load
	[ "$status" -eq 0 ]
	keeps expired
}

@test "a repair service that waits for its turn goes on after its session's end" {
	local name n=0
	votes() {
		[ "$(ask_zookeeper dump | grep -c auditorelection/V_)" = "$1" ]
	}
	start_bookies 3
	for name in one two; do
		start $name bk-ledger replicate --follow
		wait_until 60 votes $((++n))
	done
	kill -STOP "${pid[two]}"
	wait_until 60 votes 1
	kill -CONT "${pid[two]}"
	wait_until 60 votes 2
	stop one
	wait_until 60 grep -q 'now the auditor' two.log
	stop two
	[ "$status" -eq 0 ]
}

@test "7.2-9: a member that stands still for 60 s" {
	start_bookies 4
	wait_until 60 listed 4
	begin_load long -E 3 -W 3 -A 3
	kill -STOP "${pid[b1]}"
	sleep 60
	kill -CONT "${pid[b1]}"
	moves
	end_load
	[ "$status" -eq 0 ]
	keeps long
}

# Last: the server it leaves behind ends with it.
@test "7.2-40: ZooKeeper is away for 60 s while a member is lost: adds wait, none is lost" {
	start_bookies 4 --session-timeout 4s
	wait_until 60 listed 4
	begin_load away -E 3 -W 3 -A 3
	kill -KILL "$ZK_PID"
	stop b1 KILL
	sleep 60
	restart_zookeeper
	wait_until 90 listed 3
	touch enough
	wait_until 120 has_ended "${pid[add]}"
	await add
	[ "$status" -eq 0 ] || [ "$status" -eq 75 ]
	bk-ledger close away || true
	[ "$status" -eq 0 ] || status=75
	keeps away
}
