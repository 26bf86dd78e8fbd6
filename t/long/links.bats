#!/usr/bin/env bats
# Bad links for a long time.
# limit: 900 s

# shellcheck disable=SC2154 # variables of lib and faults
load ../lib/shell/common
load ../lib/shell/faults

setup() {
	enter_own_folder
	export BK_CLUSTER=local:$dir/cluster
	begin_networks 4
	for i in 1 2 3 4; do start_far_bookie "$i"; done
	wait_until 60 listed 4
}

teardown() {
	leave_own_folder
	end_networks
}

# for_a_minute: entries are acknowledged again and again.
for_a_minute() {
	local until=$((SECONDS + 60))
	while [ $SECONDS -lt $until ]; do
		moves
		sleep 0.5
	done
}

@test "7.2-47: a minute of 5 % loss on every link" {
	begin_load lossy -E 3 -W 3 -A 2
	cut_links "ip daddr 10.77.0.0/16 numgen random mod 20 == 0 drop"
	for_a_minute
	mend
	end_load
	[ "$status" -eq 0 ]
	keeps lossy
}

@test "7.2-56: a minute of resets of every member" {
	begin_load resets -E 3 -W 3 -A 2
	cut_links "ip daddr 10.77.0.0/16 tcp dport 3181 numgen random mod 500 == 0 reject with tcp reset"
	for_a_minute
	mend
	end_load
	[ "$status" -eq 0 ]
	keeps resets
}
