#!/usr/bin/env bats
# What hubs keep in ledgers, seen with the tools for ledgers.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common

@test "a ledger of a hub is refused by delete, and belongs to it until it goes" {
	new_cluster
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 3
	start_hub h1
	hub-sub -s x -c 0 t
	echo hello | hub-pub t
	id=$(bk-ledger list -o '%l\n' | head -n 1)
	run --separate-stderr -77 bk-ledger delete -y "$id"
	[[ $stderr == *"shard "*" of the hubs"* ]]
	prints_nothing bk-ledger list --orphans
	[ "$(hub-sub -s x -c 1 t)" = hello ]
}
