#!/usr/bin/env bats
# Programs write and read ledgers and named logs through libbk.
# stores: local zk
# sanitizers
# limit: 180 s
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/scenario

setup() {
	enter_own_folder
	new_cluster
	start_bookies 3
}

# bats test_tags=ci
@test "a ledger is written, followed, recovered and deleted" {
	libbk_log ledger
}

# bats test_tags=quick
@test "a log is read from a position, truncated and deleted" {
	libbk_log truncation
}

# bats test_tags=ci
@test "the descriptors report completions and entries" {
	libbk_log descriptors
}

# bats test_tags=ci
@test "a wrong argument or setting gets an error text, and nothing is printed" {
	run -0 libbk_log mistakes
	[ -z "$output" ]
}

# bats test_tags=ci
@test "the library and the tools share encrypted logs" {
	echo "bk-seal-1 $(printf '%064d' 1)" | install -m 600 /dev/stdin key
	bk-add --seal key -m tool secret
	libbk_log keys
	[ "$(bk-read --seal key secret)" = $'tool\nlibrary' ]
}

# bats test_tags=ci
@test "the log agrees with every outcome while writers take it over" {
	for seed in 1 2 3; do
		libbk_race "$seed"
	done
}

# bats test_tags=slow
@test "a standby that loses a race for the log finds it busy" {
	libbk_log standbys
}

# bats test_tags=slow
@test "an outage makes the sent entry unknown, and the next one not stored" {
	start_scenario writer libbk_log outage
	await_step writer stored
	suspend_process b1 b2 b3
	resume_scenario writer
	await_step writer failed
	kill -CONT "${pid[b1]}" "${pid[b2]}" "${pid[b3]}"
	finish_scenario writer
	bk-read log >lines
	run -1 grep -x after lines
}

# bats test_tags=ci
@test "a forked child cannot use the parent's handles, but can connect again" {
	libbk_process fork
	[ "$(bk-read log other)" = $'before\nafter\nchild' ]
}

# bats test_tags=slow,store:zk,release
@test "a caller that stalls for a minute keeps its log and its subscription" {
	start_hub h1
	start_scenario writer libbk_log stall
	start_scenario subscriber libbk_topic stall
	await_step writer stalled
	await_step subscriber stalled
	# The length of the stall is what is tested. It exceeds every session timeout.
	sleep 60
	run -75 bk-add -m rival log
	run -75 hub-sub -s me -c 1 bulk
	finish_scenario writer
	finish_scenario subscriber
}
