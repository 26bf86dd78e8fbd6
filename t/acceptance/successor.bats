#!/usr/bin/env bats
# stores: local zk
# sanitizers

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

@test "5: TERM finishes the line and leaves the rest to a successor" {
	cluster
	mkfifo pipe
	exec 7<>pipe
	bk-add -v -o '%s\n' t <&7 >told 2>log 3>&- &
	pid[add]=$!
	printf 'one\ntwo\nthr' >&7
	wait_until 60 grep -qx two told
	kill -TERM "${pid[add]}"
	wait_until 60 grep -q 'asked to end' log
	printf 'ee\nfour\n' >&7
	await add
	[ "$status" -eq 0 ]
	[ "$(bk-read t)" = $'one\ntwo\nthree' ]
	read -r next <&7
	[ "$next" = four ]
}
