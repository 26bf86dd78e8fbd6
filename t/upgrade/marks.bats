#!/usr/bin/env bats
# The current hub reads the marks of a sealed subscription, a discarded backlog and a loss.
# suite: ops

# shellcheck disable=SC2154 # variables of regions.bash
load ../lib/shell/common
load ../lib/shell/regions

@test "a stored subscription stays sealed, and a region is told of a discarded backlog" {
	tar x --zstd -f "$top/t/upgrade/marks/0.8.0.tar.zst"
	create_regions fra
	export BK_CLUSTER=local:$dir/store
	start b1 with_ready_fd b1.ready bk-bookied --id b1 --listen 127.0.0.1:0 \
	    --journal b1 --data b1 --ready-fd 5
	await_ready b1
	locate_hub fra h1
	start_hub ams --region ams --peers-file plain --peer "fra=$address"
	run -77 hub-pub -m plain sealed
	[ "$(timeout 60 hub-sub -s x --seal key --drain sealed)" = one ]
	[ "$(hub-pub --list -o %s delayed)" = later ]
	start_region_hub fra h1 --shards 1 --peer "ams=tcp://127.0.0.1:${port[ams]}"
	wait_until 60 grep -q 'region ams lost or discarded messages' fra-h1.log
}

@test "a stored mark of a loss warns the next consumer, and only that one" {
	tar x --zstd -f "$top/t/upgrade/marks/0.8.0.tar.zst" told
	export BK_CLUSTER=local:$dir/told/store BK_CONFIG=$dir/config
	echo 'ensemble 1' >config
	start b1 with_ready_fd b1.ready bk-bookied --id b1 --listen 127.0.0.1:0 \
	    --journal told/b1 --data told/b1 --ready-fd 5
	await_ready b1
	start_hub fra --region fra --peer "ams=unix:$dir/none"
	hub-pub -m 1 news
	run -0 timeout 60 hub-sub -s x -c 1 news
	[[ $output = *'a linked region lost or discarded messages'* ]]
	hub-pub -m 2 news
	run -0 timeout 60 hub-sub -s x -c 1 news
	[[ $output != *discarded* ]]
}
