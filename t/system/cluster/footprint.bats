#!/usr/bin/env bats
# The basic queries work, and idle daemons use little memory.
# stores: local zk
# suite: acceptance

load ../../lib/shell/common
load ../../lib/shell/acceptance

@test "the basic bk-ledger queries succeed" {
	cluster
	seq 1 100 | bk-add numbers
	for words in list bookies 'show numbers' cluster; do
		# shellcheck disable=SC2086 # The query consists of several words.
		bk-ledger $words >output
		[ -s output ]
	done
}

# uses_under_8_mb NAME: checks the resident memory of the process.
uses_under_8_mb() {
	local kb
	kb=$(awk '/^VmRSS:/ { print $2 }' "/proc/${pid[$1]}/status")
	echo "# idle $1: $kb KB (at most 8192)" >&3
	[ "$kb" -lt 8192 ]
}

idle_daemons_are_small() {
	stop_filling_memory
	region
	bk-add -m hi t
	hub-pub --lossy -m hi t
	uses_under_8_mb b1
	uses_under_8_mb h1
}

# bats test_tags=store:local
@test "an idle bookie and an idle hub each use less than 8 MB of memory" {
	idle_daemons_are_small
}

# bats test_tags=store:zk
@test "the same limit holds on ZooKeeper, where a hub has more shards" {
	idle_daemons_are_small
}
