#!/usr/bin/env bats
# With -F, --resume or --listen, bk-add executes the program beside it. "t/run compare"
# compares such command lines with the newest release.
# stores: local

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf '%s\n' "cluster $BK_CLUSTER" 'bk-add.ensemble 1' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
	printf '%s\n' '2020-01-02T03:04:05Z failed' '  at frame' >app.log
}

has_lines() {
	bk-read app 2>/dev/null | cmp -s - app.log
}

# Copies bk-add into a folder of its own, in which it still finds its libraries.
copy_filter() {
	mkdir bin
	cp "$build/bin/bk-add" bin
	ln -s "$build/lib" lib
}

@test "the process keeps the name and the arguments with which it was started" {
	ln -s "$build/bin/bk-add" collector
	start shipper ./collector app app.log --foll
	wait_until 60 has_lines
	[ "$(readlink "/proc/${pid[shipper]}/exe")" = "$(realpath "$build/bin/bk-ship")" ]
	[ "$(<"/proc/${pid[shipper]}/comm")" = collector ]
	[ "$(tr '\0' ' ' <"/proc/${pid[shipper]}/cmdline")" = './collector app app.log --foll ' ]
}

@test "bk-add keeps its defaults and its messages, and all programs read its settings" {
	bk-add --resume plain app.log
	[ "$(bk-read -o '%e\n' plain | wc -l)" = 2 ]
	bk-ship whole app.log
	[ "$(bk-read -o '%e\n' whole | wc -l)" = 1 ]
	run -64 bk-add --resume --plain app app.log
	[[ $output = 'bk-add: unknown option --plain'*"try 'bk-add --help'" ]]
	run -64 bk-ship --resume app app.log
	[[ $output = 'bk-ship: unknown option --resume'*"try 'bk-ship --help'" ]]
}

@test "a value or an operand that looks like -F selects no other program" {
	copy_filter
	echo line >./-F
	bin/bk-add -m --resume app
	bin/bk-add app -- -F
	POSIXLY_CORRECT=1 bin/bk-add app -F
	[ "$(bk-read app | xargs)" = '--resume line line' ]
}

@test "a missing program is named, and PATH is not searched for it" {
	copy_filter
	run -71 bin/bk-add --resume app app.log
	[[ $output = "bk-add: cannot run $(realpath bin)/bk-ship: No such file"* ]]
	run -71 bin/bk-add -F --journal app
	[[ $output = *bin/bk-journal:* ]]
	run -71 bin/bk-add --listen unix:socket app
	[[ $output = *bin/bk-listen:* ]]
}

@test "bk-add does not execute itself endlessly" {
	copy_filter
	ln -s bk-add bin/bk-ship
	run -71 timeout 60 bin/bk-add --resume app app.log
}
