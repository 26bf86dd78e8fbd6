#!/usr/bin/env bats
# Whatever the umask, no other user can access the keys and data that the programs store. The
# tests walk all that the programs create, so they also check a new kind of file.
# stores: local

# shellcheck disable=SC2154 # variables of common.bash
load ../../lib/shell/common
load ../../lib/shell/modes

setup() {
	enter_own_folder
	mkdir -m 700 made made/state
	export XDG_STATE_HOME=$dir/made/state
	umask 0
}

has_only_private_files() {
	find made -mindepth 1 -printf "$mode_format" | has_private_files "$(id -un):*" "$@"
}

# daemon NAME COMMAND...
daemon() {
	start "$1" with_ready_fd "$1.ready" "${@:2}" --ready-fd 5
	await_ready "$1"
}

use_cluster() {
	seq 100 >input
	bk-ship -q shipped input
	bk-add --seal made/seal.key -m secret sealed
	bk-ledger index -q shipped
	hub-sub -s worker -c 0 jobs
	hub-pub -m job jobs
	bk-ledger backup -q made/backup
	bk-ledger compact -q
}

# bats test_tags=ci
@test "the private cluster, its backup and the keys are closed to other users" {
	bk-ledger keygen made/seal.key
	use_cluster
	has_only_private_files
}

# bats test_tags=quick
@test "the files and sockets of a server's daemons are closed to other users" {
	local gate public_keys='f 644 * made/data/admitted?(.origin)'
	gate=127.0.0.1:$(free_port)
	bk-ledger keygen made/seal.key
	echo "* $(bk-bookied --keygen made/server.key)" >peers
	printf '%s\n' "cluster local:$dir/made/store" "key-file $dir/made/server.key" \
	    "peers-file $dir/peers" "data $dir/made/data" "journal $dir/made/journal" \
	    'shards 1' >config
	chmod 644 peers config
	export BK_CONFIG=$dir/config
	daemon bookie bk-bookied
	daemon gate bk-gate --listen "$gate"
	daemon hub hub-relay
	bk-ledger admit web "$(bk-bookied --keygen made/web.key)"
	use_cluster
	has_only_private_files "$public_keys"
	stop hub
	stop bookie
	has_only_private_files "$public_keys"
}

# The second signal makes the receiver give up.
ends_after_signal() {
	! kill "${pid[listen]}" 2>/dev/null || has_ended "${pid[listen]}"
}

# bats test_tags=ci
@test "the input that a writer could not store is closed to other users" {
	export BK_CLUSTER=local:$dir/made/store
	bk-ledger cluster init -q
	run ! bk-add --wait=0 --unacked made/unacked -m line app
	[ -s made/unacked ]
	start listen bk-listen app "unix:$dir/socket"
	wait_until 60 test -S socket
	echo line | socat -u - "UNIX:$dir/socket"
	wait_until 60 ends_after_signal
	grep -rq line made/state
	has_only_private_files
}
