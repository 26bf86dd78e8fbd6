#!/usr/bin/env bats
# hub-pub and hub-sub wait for a hub that is not running, and say why they give up.
# stores: local zk

load ../../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
}

has_lines() {
	[ "$(wc -l <"$1")" -ge "$2" ]
}

@test "hub-pub and hub-sub wait for a hub that starts after them" {
	start_hub h1
	hub-sub -s x -c 0 t
	stop h1
	start pub hub-pub -m one t
	start sub hub-sub -s x -c 1 t
	wait_until 60 grep -q 'no hub is running.*; waiting$' pub.log
	wait_until 60 grep -q 'no hub is running.*; waiting$' sub.log
	start_hub h2
	await pub
	[ "$status" -eq 0 ]
	await sub
	[ "$status" -eq 0 ]
	[ "$(cat sub.out)" = one ]
	[ "$(grep -c 'no hub is running' pub.log)" -eq 1 ]
	grep -q 'found a hub; continuing$' pub.log
}

@test "an idle publisher and subscriber follow hubs that are added and replaced" {
	start_hub h1
	hub-sub -s x -c 0 t
	mkfifo pipe
	start sub hub-sub -s x t
	start pub sh -c 'exec hub-pub t <pipe'
	exec 6>pipe
	echo one >&6
	wait_until 60 grep -qx one sub.out
	start_hub h2 6>&-
	stop h1
	echo two >&6
	wait_until 60 grep -qx two sub.out
	stop h2
	start_hub h3 6>&-
	echo three >&6
	exec 6>&-
	await pub
	[ "$status" -eq 0 ]
	wait_until 60 grep -qx three sub.out
}

@test "a client that gives up names the cause, even with -q" {
	local address name
	address=tcp://127.0.0.1:$(free_port)
	# --wait also limits the time that hub-pub has to connect to ZooKeeper, so allow 5 s.
	start pub hub-pub -q --wait=5s -m one t
	start sub hub-sub -q --wait=5s -s x t
	start refused hub-pub -q --wait=5s --hub "$address" -m one t
	run -69 with_clock '+0 x60' hub-sub -q --hub "$address" t
	for name in pub sub refused; do
		await $name
		[ "$status" -eq 69 ]
	done
	grep ': no hub is running; ' pub.log
	grep ': no hub is running; ' sub.log
	grep -iF "hub $address: connection refused" refused.log
}

@test "hub-pub --wait outlasts an outage of an hour and stores each message once" {
	start_hub h1
	hub-sub -s x -c 0 t
	mkfifo pipe
	echo +0 >clock
	start pub env FAKETIME_TIMESTAMP_FILE="$dir/clock" FAKETIME_NO_CACHE=1 \
	    LD_PRELOAD="$(clock_preload)" \
	    sh -c 'exec hub-pub --wait --window 100 -o "%s\n" t <pipe'
	exec 6>pipe
	seq 10 >&6
	wait_until 60 has_lines pub.out 10
	stop b1 KILL
	start feeder sh -c 'exec seq 11 30000 >pipe'
	wait_until 60 grep -q '; waiting$' pub.log
	echo +1h >clock.new
	mv clock.new clock
	run ! hub-pub --lossy --wait=2s -m other elsewhere
	run ! has_ended "${pid[feeder]}"
	stop h1 KILL
	start_bookie b1 6>&-
	start_hub h2 6>&-
	await feeder
	exec 6>&-
	await pub
	[ "$status" -eq 0 ]
	hub-sub -s x --peek t | cmp - <(seq 30000)
}

@test "SIGTERM ends the unlimited wait of hub-pub, and --unacked saves the input" {
	start pub env "LD_PRELOAD=$(clock_preload)" FAKETIME='+0 x100' hub-pub --wait \
	    --hub "tcp://127.0.0.1:$(free_port)" --unacked rest -m one t
	wait_until 60 grep -q '; waiting$' pub.log
	stop pub
	[ "$status" -eq 69 ]
	[ "$(cat rest)" = one ]
}
