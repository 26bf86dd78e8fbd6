#!/usr/bin/env bats
# hub-sub with a backlog of similar messages, which it decodes and prints in runs.
# stores: local

load ../../lib/shell/common
load ../../lib/shell/hubs

# Starts a hub with the given options, and subscribes s to the topic t.
subscribed_hub() {
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$PWD/config
	start_bookies 1
	start_hub h1 "$@"
	hub-sub -s s -c 0 t
}

@test "--count ends inside a run, and the next reader continues there" {
	subscribed_hub
	seq 20000 >input
	hub-pub t input
	for count in 1 2 125 128 129 5000 14615; do
		hub-sub -s s -c $count t | tee -a got | wc -l >lines
		[ "$(cat lines)" -eq $count ]
	done
	cmp got input
	[ "$(hub-sub -s s --lag t)" -eq 0 ]
}

@test "a backlog larger than the cache arrives intact with mixed sizes and headers" {
	subscribed_hub --memory 1M
	awk 'BEGIN { for (i = 0; i < 60000; i++) printf "%0" 1 + i % 300 "d\n", i }' >long
	seq 300 | sed '0~7s/.*//' >short
	hub-pub t long
	hub-pub -H key=value t short
	hub-pub t short long
	cat long short short long >input
	hub-sub -s s -c "$(wc -l <input)" t | cmp - input
}
