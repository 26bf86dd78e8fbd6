#!/usr/bin/env bats
# Three regions for five minutes, each in a network of its own with a ZooKeeper,
# three bookies and two hubs, while lines are cut and processes killed.
# limit: 900 s

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/faults
load ../lib/shell/hubs
load ../lib/shell/regions

PAUSE=0.2
regions=(ams fra lhr)
# The clients of a region know its hubs by 127.0.0.1 only, which is another place
# in each network: none can reach a hub of another region.
declare -gA net=([ams]=10.77.1 [fra]=10.77.2 [lhr]=10.77.3)

setup() {
	local region
	enter_own_folder
	begin_networks 3
	ip netns exec "$hub" sysctl -qw net.ipv4.ip_forward=1
	printf 'ensemble 3\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	echo '* plain' >plain
	for region in "${regions[@]}"; do begin_region "$region"; done
	for region in "${regions[@]}"; do
		start_far_hub "$region" 1
		start_far_hub "$region" 2
	done
}

teardown() {
	leave_own_folder
	end_networks
}

# place_programs REGION: those in REGION/near run in its network.
place_programs() {
	local network name i=${net[$1]##*.}
	network=bk$$-$i
	ip -n "$network" route add default via "${net[$1]}.1"
	mkdir -p "$1/near"
	for name in bk-ledger bk-bookied hub-relay hub-pub hub-sub java; do
		printf '#!/bin/sh\nexec ip netns exec %s %s "$@"\n' "$network" \
		    "$(command -v $name)" >"$1/near/$name"
	done
	chmod +x "$1"/near/*
	place[$1]=$dir/$1/near
}

begin_region() {
	local i
	place_programs "$1"
	port[$1-zk]=$(free_port)
	cluster[$1]=zk://127.0.0.1:${port[$1-zk]}/ledgers
	write_zookeeper "$dir/$1/zk" "127.0.0.1:${port[$1-zk]}"
	start_far_store "$1"
	wait_until 90 in_region "$1" bk-ledger cluster init
	for i in 1 2 3; do in_region "$1" start_bookie "$1-b$i"; done
}

start_far_store() {
	in_region "$1" start "$1-zk" run_zookeeper "$dir/$1/zk"
}

start_far_hub() {
	local region=$1 name=$1-h$2 other peers=()
	for other in "${regions[@]}"; do
		[ "$other" = "$region" ] ||
		    peers+=(--peer "$other=tcp://${net[$other]}.2:4081,tcp://${net[$other]}.2:4082")
	done
	in_region "$region" start_hub "$name" --region "$region" --shards 16 \
	    --listen "${net[$region]}.2:408$2" --advertise "127.0.0.1:${port[$name]:=$(free_port)}" \
	    --peer-address "${net[$region]}.2:408$2" --peers-file plain "${peers[@]}"
}

# resident PROCESS: its memory in MB.
resident() {
	awk '/^VmRSS/ { print int($2 / 1024) }' "/proc/${pid[$1]}/status"
}

# befall: one thing that happens to somebody, and is mended.
befall() {
	local region=${regions[RANDOM % 3]} other=${regions[RANDOM % 3]}
	local n=$((RANDOM % 2 + 1)) bookie=b$((RANDOM % 3 + 1))
	case $((RANDOM % 5)) in
	0)
		stop "$region-h$n" KILL
		start_far_hub "$region" $n
		;;
	1)
		stop "$region-$bookie" KILL
		sleep 1
		in_region "$region" start_bookie "$region-$bookie"
		;;
	2)
		stop "$region-zk" KILL
		sleep $((RANDOM % 5))
		start_far_store "$region"
		wait_until 90 in_region "$region" bk-ledger list --names >names
		;;
	*)
		cut_links "ip saddr ${net[$region]}.2 ip daddr ${net[$other]}.2 drop"
		sleep $((RANDOM % 15))
		mend
		;;
	esac
}

@test "each message of each region reaches every region once and in order" {
	begin_traffic "${regions[@]}"
	local began=$SECONDS region other before
	for region in "${regions[@]}"; do
		for other in "${regions[@]}"; do hears "$region" "$other"; done
	done
	sleep 20
	before=$(resident lhr-h2)
	while [ $SECONDS -lt $((began + 300)) ]; do
		befall
		hears "${regions[RANDOM % 3]}" "${regions[RANDOM % 3]}"
	done
	end_traffic "${regions[@]}"
	[ "$(resident lhr-h2)" -lt $((before + 50)) ]
}
