#!/usr/bin/env bats
# libbk reports lost entries and messages in their place, and continues after them.
# sanitizers
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/scenario

# mark_gaps: copies ids, and inserts the line "lost" wherever some are missing.
mark_gaps() {
	awk 'NR > 1 && $1 != last + 1 { print "lost" } { print last = $1 }'
}

# bats test_tags=ci
@test "a stream reports each gap between the entries around it" {
	single_copy_cluster
	numbered 1 3000 | bk-add log
	corrupt b1 'line0001500'
	give_up
	run --separate-stderr bk-read -o '%e\n' log
	mark_gaps <<<"$output" >expected
	grep -qx lost expected
	libbk_log gaps | cmp - expected
}

# bats test_tags=ci
@test "a subscription reports each gap between the messages around it" {
	one_shard
	hub-sub -s me -c 0 t
	publish_numbered t 1 3000
	publish_large t last
	stop h1
	corrupt b1 'line0000900|line0002500'
	give_up
	start_hub h1
	start_scenario subscriber libbk_topic gaps
	await_step subscriber subscribed
	# The notice arrives while earlier messages wait in the hub client.
	await_text h1.log 'are lost'
	finish_scenario subscriber
	hub-sub -s me --peek -o '%i\n' t | mark_gaps >expected
	grep -qx lost expected
	sed 1d subscriber.out | uniq | cmp - expected
}
