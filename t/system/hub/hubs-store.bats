#!/usr/bin/env bats
# Hubs whose ZooKeeper goes away: what has a hub keeps it.
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common
load ../../lib/shell/hubs

setup() {
	enter_own_folder
	start_zookeeper
	export BK_CLUSTER=zk://$ZK/ledgers
	bk-ledger cluster init
}

teardown() {
	stop_zookeeper
	leave_own_folder
}

region() {
	start_bookies 3
	start_hub h1 --shards 8
	start_hub h2
	hubs=tcp://127.0.0.1:${port[h1]},tcp://127.0.0.1:${port[h2]}
	hub-sub -s x -c 0 a b c d
	say one
}

# say TEXT: to four topics, without the store.
say() {
	local topic
	for topic in a b c d; do
		printf '%s\t%s\n' "$topic" "$1"
	done | HUB=$hubs timeout 60 hub-pub -i '%t\t%s'
}

# hear TEXT...: x gets these from each of them, in order.
hear() {
	local topic
	for topic in a b c d; do
		[ "$(HUB=$hubs timeout 60 hub-sub -s x -c $# "$topic" | cat)" = \
		    "$(printf '%s\n' "$@")" ]
	done
}

@test "the store is away for longer than any session: topics are served" {
	region
	kill -KILL "$ZK_PID"
	say two
	wait_until 60 alone_for 8
	say three
	hear one two three
	restart_zookeeper
	say four
	hear four
	wait_until 60 both_listed
	stop h1
	[ "$status" -eq 0 ]
	say five
	hear five
}

# alone_for SECONDS: no hub has heard of the store for so long. Sessions last 4.
alone_for() {
	[ "$(figure h1 .store_silence_seconds)" -ge "$1" ] &&
	    [ "$(figure h2 .store_silence_seconds)" -ge "$1" ]
}

both_listed() {
	[ "$(hub-relay --list hubs | wc -l)" -eq 2 ]
}

@test "a hub is killed while the store is away: its topics wait for both" {
	region
	kill -KILL "$ZK_PID"
	stop h2 KILL
	start talk say two
	restart_zookeeper
	await talk
	[ "$status" -eq 0 ]
	hear one two
}

# Requests to a topic of its own behind one that was held would be held too.
@test "what a hub held while it heard nobody is served when it hears" {
	local publish='00000018 0801 1000 2001 2800 32027431 a20309 1207 0a0568656c6c6f'
	start_bookies 3
	start_hub h1 --shards 1
	start_hub h2
	# Else it might be given the shard at any moment.
	kill -USR2 "${pid[h2]}"
	wait_until 60 grep -q 'wants no topics' h1.log
	wait_until 60 has_the_shard
	kill -STOP "$ZK_PID" "${pid[h2]}"
	wait_until 60 grep -q 'neither the store nor another hub' h1.log
	start held frame "127.0.0.1:${port[h1]}" send "$publish" recv 1
	wait_until 60 holds_one
	kill -CONT "$ZK_PID"
	await held
	[ "$(cat held.out)" = 0000000e08011000180142060a040a020801 ]
}

has_the_shard() {
	[ "$(figure h1 .shards)" -eq 1 ]
}

holds_one() {
	[ "$(figure h1 .held)" -eq 1 ]
}

@test "a hub that hears nobody serves nobody, until it is in touch again" {
	region
	kill -STOP "$ZK_PID" "${pid[h2]}"
	wait_until 60 grep -q 'neither the store nor another hub' h1.log
	start talk say two
	kill -CONT "$ZK_PID" "${pid[h2]}"
	wait_until 60 grep -q 'in touch again' h1.log
	await talk
	[ "$status" -eq 0 ]
	hear one two
}
