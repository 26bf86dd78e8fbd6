#!/usr/bin/env bats
# When an allocation fails, libbk returns an error or recovers, and a program exits 71.
# limit: 400 s
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookies 2
	failing_heap=$build/t/preload/failing_heap.so
}

# fail_in_turn SCENARIO: writes the acknowledged texts, sorted, to the file "acknowledged".
fail_in_turn() {
	LD_PRELOAD=$failing_heap libbk_memory "$1" >printed 2>rounds ||
	    fail "status $? in $(tail -1 rounds): $(tail -1 printed)"
	[ "$(tail -1 printed)" = finished ]
	awk 'NF == 2 { print $2 }' printed | sort >acknowledged
}

@test "no failed allocation makes libbk crash, hang or lose an acknowledged entry" {
	fail_in_turn append
	awk 'NF == 2 { print $1 }' printed | uniq | xargs -n 1 bk-read --recover | sort >stored
	[ -s acknowledged ]
	[ -z "$(comm -23 acknowledged stored)" ]
}

@test "no failed allocation makes libbk crash, hang or skip an entry that it reads" {
	seq 2 | bk-add -E 1 -W 1 -A 1 log
	bk-add -m 3 log
	fail_in_turn read
}

@test "no failed allocation makes libbk crash, hang or lose an acknowledged message" {
	start_hub h1 --shards 2 -E 1 -W 1 -A 1
	hub-sub -s me -c 0 t
	fail_in_turn publish
	hub-sub -s me --peek t | sort >stored
	[ -s acknowledged ]
	[ -z "$(comm -23 acknowledged stored)" ]
}

@test "a program that runs out of memory prints one message and exits 71" {
	seq 100000 >texts
	run -71 env LD_PRELOAD="$failing_heap" FAIL_SIZE=300000 bk-read --find-from texts log
	[ "$output" = 'bk-read: out of memory' ]
}
