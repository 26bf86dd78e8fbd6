#!/usr/bin/env bats
# stores: local zk
# sanitizers

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

@test "4: with all bookies gone it says from where on to try again" {
	cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	mkfifo pipe
	bk-add --unacked rest -o '%s\n' t <pipe >told 2>log 3>&- &
	pid[add]=$!
	exec 7>pipe
	seq 1 100 >&7
	wait_until 60 grep -qx 100 told
	stop b1 KILL
	stop b2 KILL
	stop b3 KILL
	seq 101 200 >&7
	exec 7>&-
	wait_until 60 has_ended "${pid[add]}"
	await add
	[ "$status" -eq 75 ]
	grep -qx "bk-add: t: first unacknowledged line 101" log
	cat told rest | cmp - <(seq 1 200)
}
