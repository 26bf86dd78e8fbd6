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

# starved SIZE COMMAND...: runs the command, and fails its allocations of SIZE bytes or more.
starved() {
	timeout 20 env LD_PRELOAD="$failing_heap" FAIL_SIZE="$1" "${@:2}"
}

@test "a tool that cannot receive for lack of memory does not blame the server" {
	start_hub h1 --shards 2 -E 1 -W 1 -A 1
	hub-sub -s me -c 0 t
	head -c 1040000 /dev/urandom | hub-pub -w t
	run -71 starved 1000000 hub-sub --hub "tcp://127.0.0.1:${port[h1]}" -s me -c 1 t
	[ "$output" = 'hub-sub: out of memory' ]
	head -c 4000000 /dev/urandom >large
	bk-add -E 1 -W 1 -A 1 -w a.1 large
	bk-add -E 1 -W 1 -A 1 -w a.2 large
	run -71 starved 3500000 bk-read --match 'a.*'
	[ "$output" = 'bk-read: out of memory' ]
	run -71 starved 3500000 bk-ledger check --deep a.1
	[[ $output = *'out of memory' ]]
}

@test "a writer that cannot queue its input for lack of memory says so" {
	start_hub h1 --shards 2 -E 1 -W 1 -A 1
	hub-sub -s me -c 0 t
	seq -f %0500g 10000 >lines
	run -71 starved 500000 hub-pub --hub "tcp://127.0.0.1:${port[h1]}" t lines
	[[ $output = *memory* ]]
	head -c 1000000 /dev/zero >large
	run -71 starved 500000 hub-pub --hub "tcp://127.0.0.1:${port[h1]}" -w t large
	[[ $output = *memory* ]]
}

@test "a tool that cannot open its cluster for lack of memory says so" {
	local limit failures=0
	stop_filling_memory
	bk-add -E 1 -W 1 -A 1 -m one log
	for limit in {2000..7000..200}; do
		run timeout 20 prlimit --data="${limit}000" bk-read log
		[[ $output = one || ($status = 71 && $output = *memory*) ]] ||
		    fail "$limit kB: bk-read exited $status: $output"
		run -71 timeout 20 prlimit --data="${limit}000" --stack=8388608 bk-add -m two log
		[[ $output = *memory* ]] || fail "$limit kB: $output"
		run timeout 20 prlimit --data="${limit}000" bk-ledger status
		[[ $output != *'cannot be used'* ]] || fail "$limit kB: $output"
		[ "$status" -ne 71 ] || failures=$((failures + 1))
	done
	[ "$failures" -gt 0 ]
}
