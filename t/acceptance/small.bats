#!/usr/bin/env bats
# stores: local zk

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

@test "18: the basic bk-ledger queries succeed" {
	cluster
	seq 1 100 | bk-add numbers
	for words in list bookies 'show numbers' cluster; do
		# shellcheck disable=SC2086 # words
		bk-ledger $words >answer
		[ -s answer ]
	done
}

# megabytes NAME: resident, at most 8.
megabytes() {
	local kb
	kb=$(awk '/^VmRSS:/ { print $2 }' "/proc/${pid[$1]}/status")
	echo "# idle $1: $kb KB (at most 8192)" >&3
	[ "$kb" -lt 8192 ]
}

@test "18: an idle bookie and an idle hub are small" {
	region
	bk-add -m hi t
	hub-pub -m hi t
	megabytes b1
	megabytes h1
}
