#!/usr/bin/env bats
# stores: local zk

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

# halves: a million lines, the second half once "go" is there.
halves() {
	seq 1 500000
	wait_until 60 test -e go
	seq 500001 1000000
}

reads_half() {
	[ "$(bk-read n 2>/dev/null | wc -l)" -ge 400000 ]
}

@test "2: one bookie after the other is killed under a writer, and all is there" {
	cluster
	mkfifo lines
	start halves eval 'halves >lines'
	start add bk-add n lines
	wait_until 60 reads_half
	stop b1 KILL
	start_bookie b1
	stop b2 KILL
	touch go
	wait_until 60 has_ended "${pid[add]}"
	await add
	[ "$status" -eq 0 ]
	bk-read n | cmp - <(seq 1 1000000)
	bk-ledger check n >missing || bk-ledger replicate n
	bk-ledger check n
}
