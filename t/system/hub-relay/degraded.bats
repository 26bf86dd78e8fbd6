#!/usr/bin/env bats
# Hubs with default settings work on the ack quorum while one of three bookies is down.
# stores: zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/hubs

# publish FIRST LAST: publishes these numbers, padded so that a few fill a ledger.
publish() {
	local n
	for n in $(seq "$1" "$2"); do
		hub-pub -m "$(printf %0500d "$n")" t
	done
}

# bats test_tags=slow
@test "without one bookie, a hub starts, takes over and rolls over, and warns once" {
	new_cluster
	start_bookies 3
	start_hub h1 --shards 2
	hub-sub -s x -c 0 t
	publish 1 1
	stop b3
	stop h1 KILL
	start_hub h2 --ledger-size 1k
	publish 2 12
	[ "$(bk-ledger list | wc -l)" -gt 3 ]
	[ "$(bk-ledger list -o '%l\n' | xargs bk-ledger show -J | jq -c '[.write, .ack]' |
	    sort -u)" = '[3,2]' ]
	wait_until 60 grep -q 'only 2 of 3 bookies are writable' h2.log
	run -1 bk-ledger check

	start_bookie b3
	bk-ledger replicate
	prints_nothing bk-ledger check
	wait_until 60 grep -q 'messages get all their copies again' h2.log
	[ "$(grep -c 'bookies are writable' h2.log)" -eq 1 ]
	stop h2
	stop b1
	start_hub h3
	hub-sub -s x -c 12 t | cmp - <(seq -f %0500g 12)
}

# is_read_only HUB: the hub refuses messages, and keeps its shards.
is_read_only() {
	wait_until 60 grep -q 'topics are read-only' "$1.log"
	run -75 hub-pub --lossy --wait=2 -m x t
	[[ $output = *'too few writable bookies'* ]]
	[ "$(metric "$1" shards)" -eq 2 ]
	prints_nothing bk-ledger list
}

# bats test_tags=slow
@test "a hub stays read-only in a cluster of two bookies, or if -W asks for three" {
	new_cluster
	start_bookies 2
	start_hub h1 --shards 2
	is_read_only h1
	stop h1
	start_bookie b3
	stop b3
	start_hub h2 -W 3
	is_read_only h2
}
