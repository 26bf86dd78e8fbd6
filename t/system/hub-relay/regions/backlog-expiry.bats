#!/usr/bin/env bats
# A region's backlog expires by default only if space is short, and subscribers are told.
# limit: 300 s
# files: in memory

# shellcheck disable=SC2154 # variables of regions.bash and bats
load ../../../lib/shell/common
load ../../../lib/shell/damage
load ../../../lib/shell/days
load ../../../lib/shell/regions

WARNING='lost or discarded messages before they were replicated'

start_source() {
	with_own_clock start_region_hub ams h1 --shards 1 --peer "fra=$fra" "$@"
}

start_receiver() {
	start_region_hub fra h1 --shards 1 --peer "ams=$ams"
	wait_until 60 is_linked fra ams
}

# fall_behind [OPTION...]: ams keeps one message for the stopped region fra.
fall_behind() {
	start_source "$@"
	start_receiver
	in_region fra hub-sub -s x -c 0 t
	stop fra-h1
	in_region ams hub-pub -m old t
}

# restart_bookie KIB: the bookie of ams has that much of 1,000,000 KiB free.
restart_bookie() {
	stop ams-b
	FREE_KIB=$1 LD_PRELOAD=$build/t/preload/free_space.so in_region ams start_bookie ams-b
}

# is_told_once: only the next consumer gets the warning.
is_told_once() {
	run -0 in_region fra timeout 60 hub-sub -s x --drain t
	[[ $output = *"$WARNING"* ]]
	run -0 in_region fra timeout 60 hub-sub -s x --drain t
	[[ $output != *"$WARNING"* ]]
}

link_has() {
	in_region ams hub-relay --list regions -J | jq -e "$1" >/dev/null
}

# bats test_tags=slow
@test "by default, a backlog outlasts seven days until a bookie is short of space" {
	two_regions
	restart_bookie 210000
	fall_behind
	# The hub notes the start of the lag within a second.
	wait_until 60 link_has '.lag_ms > 3000'
	stop ams-h1
	set_clock 8 8
	start_source
	# The hub queries the bookies every ten seconds.
	run ! wait_until 25 grep -q 'replication lag exceeds' ams-h1.log
	restart_bookie 190000
	wait_until 60 grep -q 'replication lag exceeds' ams-h1.log
}

# bats test_tags=quick
@test "a subscriber that was away is told of a discarded backlog, despite restarts" {
	two_regions
	fall_behind --peer-keep 1s
	await_text ams-h1.log 'replication lag exceeds'
	stop ams-h1
	start_source
	start_receiver
	await_text fra-h1.log "$WARNING"
	# The confirmation of a later message also confirms the report of the loss.
	in_region ams hub-pub -m later t
	wait_until 60 link_has '.backlog == 0'
	stop fra-h1
	start_receiver
	is_told_once
}
