#!/usr/bin/env bats
# stores: local zk
# sanitizers

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

# shown LINE: it is written, and comes out of the pipe.
shown() {
	echo "$1" >&6
	read -r line <&7
	[ "$line" = "$1" ]
}

@test "9: bk-read -f flushes each entry to a pipe, and ends with the writer" {
	cluster
	mkfifo lines out
	exec 6<>lines
	start add sh -c 'exec bk-add f <lines 6>&-'
	start read sh -c 'exec bk-read --wait -f f >out 6>&-'
	exec 7<out
	shown one
	shown two
	stop add
	[ "$status" -eq 0 ]
	await read
	[ "$status" -eq 0 ]
	[ -z "$(cat <&7)" ]
}
