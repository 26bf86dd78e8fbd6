#!/usr/bin/env bats
# The current programs read stored key ids, and the line "transients none" of a shard's node.
# suite: ops

# shellcheck disable=SC2154 # variables of common.bash
load ../lib/shell/common

# open_region NAME: unpacks that region of the sample, and starts its bookie.
open_region() {
	tar x --zstd -f "$top/t/upgrade/key-ids/0.9.0.tar.zst" --strip-components 1 "$1"
	export BK_CLUSTER=local:$dir/store BK_CONFIG=$dir/config
	echo 'ensemble 1' >config
	start b1 with_ready_fd b1.ready bk-bookied --id b1 --listen 127.0.0.1:0 \
	    --journal b1 --data b1 --ready-fd 5
	await_ready b1
}

@test "stored delayed jobs and their dead letters keep their keys and first ids" {
	open_region single
	start_hub h1 --region single
	timeout 60 hub-sub -s x -c 2 -o '%K %I %s\n' jobs >got
	hub-sub -s dead-letter --list -o '%K %O %s\n' dead >>got
	cmp jobs got
	[ "$(grep -cE '^jobs:[0-9]{16}\.[0-9]+ (1 failed|2 due|3 waiting)$' got)" -eq 3 ]
	hub-sub --requeue all dead
	[ "$(timeout 60 hub-sub -s x -c 1 -o '%K %I %s' jobs)" = "$(grep failed jobs)" ]
}

@test "a stored job from a linked region keeps its key" {
	open_region linked
	start_hub h1 --region linked --peer "other=unix:$dir/none"
	timeout 60 hub-sub -s x -c 1 -o '%K %I %s\n' jobs | cmp jobs -
	grep -qE '^jobs:[0-9]{16}\.[0-9]+ 1 remote$' jobs
}

# A hub that ignored the line would omit it from the node while it waits for subscribers.
@test "a hub waits for no subscriber if the shard's stored node says that there was none" {
	open_region single
	tree-check "$BK_CLUSTER" get -bk/shards/00000 | grep -x 'transients none'
	start_hub h1 --region single
	hub-pub -m stored jobs
	tree-check "$BK_CLUSTER" get -bk/shards/00000 | grep -x 'transients none'
	run -66 hub-pub -m refused nobody
}
