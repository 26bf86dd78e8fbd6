#!/usr/bin/env bats
# Pattern subscriptions across regions.
# stores: local
# limit: 240 s
# shellcheck disable=SC2154 # two_regions sets $ams and $fra
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/hubs
load ../../../lib/shell/regions

# publish_in REGION TOPIC...: publishes the topic's name to each topic.
publish_in() {
	local topic
	for topic in "${@:2}"; do
		echo "$topic $topic"
	done | in_region "$1" hub-pub -i '%t %s'
}

probe() {
	publish_in ams a.probe
	grep -qx a.probe live.out
}

has_received_all() { grep -vx a.probe live.out | sort | cmp -s - expected; }

# bats test_tags=ci
@test "a stored pattern keeps the topics that are first published in another region" {
	two_regions
	start_region_hub ams h1 --peer "fra=$fra"
	start_region_hub fra h1 --peer "ams=$ams"
	wait_until 60 is_linked fra ams
	in_region fra hub-sub -s p -c 0 --match 'a.*'
	publish_in ams a.{1..50} b.1
	stop fra-h1 KILL
	publish_in ams a.{51..100} a.{1..50}
	start_region_hub fra h1 --peer "ams=$ams"
	in_region fra timeout 60 hub-sub -s p -c 150 --match 'a.*' | sort >got
	printf '%s\n' a.{1..100} a.{1..50} | sort | cmp - got
	in_region fra hub-relay --list topics >listed
	run -1 grep -x b.1 listed
}

# bats test_tags=ci
@test "without -s, a pattern gets the topics that are first published in another region" {
	two_regions
	start_region_hub ams h1 --peer "fra=$fra" --shards 1
	start_region_hub fra h1 --peer "ams=$ams" --shards 1
	in_region fra start live hub-sub --match 'a.*'
	wait_until 60 probe
	publish_in ams a.{1..50} b.1 a.{1..50}
	printf '%s\n' a.{1..50} a.{1..50} | sort >expected
	wait_until 60 has_received_all
}
