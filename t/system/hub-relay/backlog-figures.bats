#!/usr/bin/env bats
# The metrics and "bk-ledger status" show the backlog of each subscriber name.
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/hubs

# backlogs_are FILTER: the jq filter is true of the two backlog metrics of h1.
backlogs_are() {
	metric h1 topics >/dev/null
	grep '^{' h1.log | tail -n 1 | jq -e "{count: .subscriber_backlog_messages,
	    age: .subscriber_backlog_seconds} | $1" >/dev/null
}

# bats test_tags=slow
@test "a stopped subscriber's backlog has a count and an age, also in a new hub" {
	minimal_region
	hub-sub -s stopped -c 0 t u
	hub-sub -s idle -c 0 v
	seq 40 | hub-pub t
	seq 2 | hub-pub u
	backlogs_are '.count == {stopped: 42, idle: 0, "(other)": 0}'
	wait_until 60 backlogs_are '.age.stopped >= 2 and .age.idle == 0'
	stop h1 KILL
	start_hub h1
	[[ $(bk-ledger status) = *'largest backlog: subscriber stopped, mainly of t (42 messages'* ]]
	backlogs_are '.count.stopped == 42 and .age.stopped >= 2'
	timeout 60 hub-sub -s stopped --drain t u >/dev/null
	backlogs_are '.count.stopped == 0 and .age.stopped == 0'
}

# bats test_tags=slow
@test "the number of series is limited, and the largest backlog has its own" {
	minimal_region
	seq 120 | xargs -P 4 -I {} hub-sub -s {} -c 0 t
	hub-sub -s $'odd"\xff' -c 0 --match 'u*'
	hub-pub -m x t
	seq -f 'u%g x' 3000 | hub-pub -i '%t %s'
	backlogs_are '.count | length == 101 and add == 3120 and .["odd\"\\xff"] == 3000'
	wait_until 60 backlogs_are '[.age[] | select(. == 0)] == []'
}

@test "status counts dead letters even if a hundred backlogs are larger" {
	minimal_region
	seq 101 | xargs -P 4 -I {} hub-sub -s {} -c 0 t
	hub-sub -s dead-letter -c 0 dead
	seq 1000 | hub-pub t
	hub-pub -m x dead
	[[ $(bk-ledger status) = *'; dead letters: 1;'* ]]
}

# bats test_tags=ci
@test "status names the backlog with the most bytes, not the most messages" {
	minimal_region
	hub-sub -s many -c 0 short
	hub-sub -s heavy -c 0 long
	hub-pub -m first long
	for _ in 1 2 3 4; do
		seq 500 | hub-pub short
		head -c 200000 /dev/urandom | hub-pub -w long
	done
	run -0 bk-ledger status
	[[ $output = *'largest backlog: subscriber heavy, mainly of long (5 messages'* ]]
}
