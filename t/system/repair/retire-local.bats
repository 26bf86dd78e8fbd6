#!/usr/bin/env bats
# Retiring a bookie of the local cluster replaces it with an empty bookie.

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common

setup() {
	enter_own_folder
	seq 10 | bk-add -q app
}

kill_local() {
	local process
	process=$(bk-ledger bookies -o '%p\n' "$1")
	kill -9 "$process"
	wait_until 60 has_ended "$process"
}

# is_whole: all three bookies work, and the log has lost nothing.
is_whole() {
	bk-ledger status | grep -x $'bookies\tok\t3 of 3 up, 3 writable, 2 needed'
	run -0 bk-add -m 11 app
	[ -z "$output" ]
	seq 11 | cmp - <(bk-read app)
	bk-ledger check --deep
}

run_first_fix() {
	bk-ledger status -J | jq -r '.problems[0].fix' | sh -e
}

@test "each local bookie can be retired in turn" {
	for b in b3 b1 b2; do
		bk-ledger bookie --retire --wait $b
	done
	is_whole
}

@test "a local bookie that cannot start is not a spare" {
	kill_local b3
	echo garbage >"$XDG_STATE_HOME/bk/b3/current/VERSION"
	run -69 bk-ledger bookie --retire b1
	bk-add -m more app
}

@test "status prints the command that replaces a local bookie without a directory" {
	kill_local b3
	rm -r "$XDG_STATE_HOME/bk/b3"
	run_first_fix
	is_whole
}

@test "status prints the command that replaces a local bookie without a cookie" {
	kill_local b3
	bk-ledger bookie --cookie delete -y b3
	run_first_fix
	is_whole
}
