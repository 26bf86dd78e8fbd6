#!/usr/bin/env bats
# A hub that is cut from the store, from its peers, from the bookies, or from all
# of them, each hub in a network of its own.
# limit: 400 s

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and of lib
load ../../lib/shell/common
load ../../lib/shell/faults
load ../../lib/shell/hubs

# So many that each hub has some.
TOPICS=24

# The store, the bookies and the clients are in the middle, each hub behind a
# link.
setup() {
	local i
	enter_own_folder
	start_zookeeper
	begin_networks 2
	for i in 1 2; do
		ip -n "bk$$-$i" route add default via "10.77.$i.1"
	done
	ip netns exec "$hub" sysctl -qw net.ipv4.ip_forward=1
	start outside socat "UNIX-LISTEN:$dir/zk,fork" "TCP:$ZK"
	start inside ip netns exec "$hub" \
	    socat TCP-LISTEN:2181,reuseaddr,fork "UNIX-CONNECT:$dir/zk"
	export BK_CLUSTER=zk://10.77.1.1:2181/ledgers
	in_the_middle hub-pub hub-sub bk-ledger
	wait_until 60 is_made
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	for i in 1 2 3; do start_near_bookie "$i"; done
	for i in 1 2; do start_far_hub "$i"; done
	wait_until 150 share # a hub that comes late waits a minute
	subscribe
}

# Whose answer is lost on the way has made it nevertheless.
is_made() {
	bk-ledger cluster init || bk-ledger cluster
}

# share: each hub has its part, and none is on its way.
share() {
	local one two
	one=$(figure h1 .shards)
	two=$(figure h2 .shards)
	[ "$one" -gt 0 ] && [ "$two" -gt 0 ] && [ $((one + two)) -eq 16 ]
}

teardown() {
	stop_zookeeper
	leave_own_folder
	end_networks
}

# in_the_middle PROGRAM...: they run there from now on.
in_the_middle() {
	local name
	mkdir near
	for name; do
		printf '#!/bin/sh\nexec ip netns exec %s %s "$@"\n' "$hub" \
		    "$build/bin/$name" >"near/$name"
	done
	chmod +x near/*
	PATH=$dir/near:$PATH
}

start_near_bookie() {
	start "b$1" with_ready_fd "b$1.ready" ip netns exec "$hub" bk-bookied \
	    --listen "10.77.1.1:318$1" --journal "$dir/b$1/journal" \
	    --data "$dir/b$1/data" --ready-fd 5
	await_ready "b$1"
}

start_far_hub() {
	start "h$1" with_ready_fd "h$1.ready" ip netns exec "bk$$-$1" hub-relay \
	    --listen "10.77.$1.2:4080" --shards 16 --ready-fd 5
	await_ready "h$1"
}

# without_h1 RULE: links are cut until the other hub has all shards.
without_h1() {
	cut_links "$1"
	wait_until 60 has_shards h2 16
	moves 2000
	mend
	moves 2000
}

has_shards() {
	[ "$(figure "$1" .shards)" -eq "$2" ]
}

@test "a hub cut from the store: the other one has its topics" {
	begin_load
	without_h1 "ip saddr 10.77.1.2 tcp dport 2181 drop"
	end_load
}

@test "a hub cut from all but its clients: the other one has its topics" {
	begin_load
	without_h1 "ip saddr 10.77.1.2 tcp dport != 4080 tcp sport != 4080 drop;
	    ip saddr 10.77.1.2 ip daddr 10.77.2.2 drop"
	end_load
}

@test "hubs cut from each other serve what is theirs" {
	begin_load
	cut_links "ip saddr 10.77.1.2 ip daddr 10.77.2.2 drop;
	    ip saddr 10.77.2.2 ip daddr 10.77.1.2 drop"
	moves 10000
	mend
	moves 2000
	end_load
}

@test "a hub cut from the bookies: the other one has its topics" {
	begin_load
	cut_links "ip saddr 10.77.1.2 tcp dport 3181-3183 drop"
	wait_until 150 has_more x $(($(received x) + 10000))
	moves 2000
	mend
	moves 2000
	end_load
}
