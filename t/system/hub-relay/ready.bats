#!/usr/bin/env bats
# A hub is not ready while it lacks the servers that it needs.
# limit: 300 s
# files: in memory

load ../../lib/shell/common

# ready_is TEXT: the hub's /ready page has this body.
ready_is() {
	[ "$(curl -s --max-time 10 "127.0.0.1:${port[web]}/ready")" = "$1" ]
}

launch_with_web() {
	port[web]=$(free_port)
	launch_hub h1 -E 1 -W 1 -A 1 --shards 2 --metrics "127.0.0.1:${port[web]}"
}

@test "/ready fails before the bookies start, and while they are read-only or gone" {
	new_cluster
	launch_with_web
	wait_until 60 ready_is starting
	start_bookie b1
	wait_until 60 ready_is ready
	hub-pub --lossy -m one t
	bk-ledger bookie --read-only "127.0.0.1:${port[b1]}"
	wait_until 60 ready_is 'too few writable bookies'
	bk-ledger bookie --writable "127.0.0.1:${port[b1]}"
	wait_until 60 ready_is ready
	stop b1 KILL
	wait_until 60 ready_is 'too few writable bookies'
	start_bookie b1
	wait_until 60 ready_is ready
	hub-pub --lossy -m two t
}

# bats test_tags=slow
@test "/ready fails while ZooKeeper hangs and no shard has an open ledger" {
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	bk-ledger cluster init
	start_bookie b1
	launch_with_web
	wait_until 120 ready_is ready
	kill -STOP "$ZK_PID"
	wait_until 60 ready_is 'the metadata store does not respond'
	kill -CONT "$ZK_PID"
	wait_until 60 ready_is ready
	hub-pub --lossy -m one t
	stop_zookeeper
}

# bats test_tags=slow
@test "hub-pub and /ready name the metadata store if a topic needs it for a ledger" {
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	bk-ledger cluster init
	start_bookie b1
	launch_with_web
	await_ready h1
	export HUB=tcp://127.0.0.1:${port[h1]}
	hub-sub -s a -c 0 t
	stop h1
	launch_with_web
	await_ready h1
	kill -STOP "$ZK_PID"
	wait_until 60 is_stopped "$ZK_PID"
	start pub hub-pub --wait -m one t
	wait_until 60 grep -q 'the hub cannot reach the metadata store' pub.log
	ready_is 'the metadata store does not respond'
	kill -CONT "$ZK_PID"
	await pub
	[ "$status" -eq 0 ]
	[ "$(grep -c 'metadata store' pub.log)" -eq 1 ]
	[ "$(hub-sub -s a --peek t)" = one ]
	stop_zookeeper
}
