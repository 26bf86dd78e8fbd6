#!/usr/bin/env bats
# stores: local zk
# sanitizers

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

@test "8: bk-read -f leaves when its reader does, with nothing to write" {
	cluster
	mkfifo lines out
	exec 6<>lines
	start add sh -c 'exec bk-add f <lines 6>&-'
	echo one >&6
	start read sh -c 'exec bk-read --wait -f f >out 6>&-'
	read -r line <out
	[ "$line" = one ]
	await read
	[ "$status" -eq 141 ]
	stop add
}
