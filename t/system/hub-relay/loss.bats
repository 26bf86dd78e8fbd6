#!/usr/bin/env bats
# A loss in a hub's log neither mixes up topics nor affects intact messages.
# stores: local zk
# limit: 300 s
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/damage

# restart_hub: ends the current ledger with a snapshot, and sets $newest to its id.
restart_hub() {
	stop h1
	newest=$(bk-ledger list -o '%l\n' | sort -n | tail -n 1)
	start_hub h1
}

# is_forgotten TOPIC: publishes enough to cause a snapshot, and then checks that
# the hub no longer lists the topic.
is_forgotten() {
	local topics
	publish_numbered filler 1 1200 &&
	    topics=$(hub-relay --list topics) && [[ $topics != *"$1"* ]]
}

# bats test_tags=ci
@test "after a loss, a topic gets no messages of a later topic that reused its number" {
	one_shard
	hub-sub -s a -c 0 earlier
	hub-sub -s a -c 0 filler
	hub-pub -m own earlier
	publish_numbered filler 1 2500
	restart_hub
	hub-sub -s a --unsubscribe -y earlier
	wait_until 60 is_forgotten earlier
	hub-sub -s b -c 0 later
	restart_hub
	hub-pub --lossy -m foreign later
	stop h1 KILL
	bk-ledger delete -y --force "$newest"
	start_hub h1
	run -0 --separate-stderr timeout 60 hub-sub -s a -c 0 earlier
	prints_nothing timeout 60 hub-sub -s a --peek earlier
	[[ $stderr == *'subscription not found: it may have been stored in'* ]]
	grep -q 'topic earlier: .* may be mixed with' h1.log
	timeout 60 hub-sub -s lost+found --peek lost+found.0.0 | grep -x foreign
}

# bats test_tags=ci
@test "a seek across a lost index finds retained messages, but none of a deleted topic" {
	one_shard
	hub-pub --lossy -m foreign earlier
	hub-pub --keep 10 kept
	hub-pub -m one kept
	hub-sub -s a -c 0 filler
	wait_until 60 is_forgotten earlier
	restart_hub
	hub-sub -s a -c 0 later
	hub-pub -m lost later
	hub-pub -m lost kept
	publish_numbered filler 1 2500
	restart_hub
	hub-pub -m own later
	stop h1
	bk-ledger delete -y --force "$newest"
	start_hub h1
	[ "$(timeout 60 hub-sub -s b --seek start -c 1 later)" = own ]
	[ "$(timeout 60 hub-sub -s b --seek start -c 1 kept)" = one ]
}

# bats test_tags=slow
@test "skipped ids count towards neither a message bound nor retention by count" {
	one_shard
	hub-sub -s a --bound 4 -c 0 bounded
	seq 5 | hub-pub bounded
	hub-pub --keep 4 kept
	seq 5 | hub-pub kept
	BK_LOSSY=1 publish_numbered filler 1 20000
	restart_hub
	local oldest=$newest
	hub-pub --lossy -m lost other
	stop h1
	shard_has_version 1
	bk-ledger list -o '%l\n' | sort -n | tail -n 1 | bk-ledger delete -y --force -
	start_hub h1
	restart_hub
	shard_has_version 2
	hub-pub -m 6 bounded
	hub-pub -m 6 kept
	[ "$(timeout 60 hub-sub -s a --peek bounded)" = "$(seq 3 6)" ]
	# Reclaim needs a new index record, which a snapshot can delay by one batch.
	BK_LOSSY=1 publish_numbered filler 1 1600
	wait_until 120 ledger_is_deleted "$oldest"
	hub-sub -s a --seek start -c 0 kept
	[ "$(timeout 60 hub-sub -s a --peek kept | tail -n 4)" = "$(seq 3 6)" ]
	seq 7 9 | hub-pub bounded
	[ "$(timeout 60 hub-sub -s a --peek bounded)" = "$(seq 6 9)" ]
}

# gated OPTION...: runs a subscriber. After the first line, its output is not
# read until the file "go" exists.
gated() {
	hub-sub -s a -o '%i %s\n' "$@" t | {
		read -r id _ || return
		echo "$id"
		wait_until 120 test -e go
		cut -d ' ' -f 1
	}
}

@test "a slow subscriber and its standby account for every id across gaps" {
	one_shard
	hub-sub -s a -c 0 t
	publish_numbered t 1 8000
	publish_large t last
	stop h1
	corrupt b1 'line0000500|line0002500|line0006500'
	give_up
	start_hub h1
	start peek gated --peek
	await_text peek.out '^1$'
	start slow gated --window 5000 -c 4000
	await_text slow.log 'are lost'
	start standby hub-sub -s a --wait -o '%i\n' t
	touch go
	await slow
	await peek
	accounts_for peek 8001
	await_text standby.out '^8001$'
	[ "$(wc -l <slow.out)" -eq 4000 ]
	cat slow.out standby.out | cmp - peek.out
	grep -q 'ids 6[0-9]* to .* are lost' standby.log
}
