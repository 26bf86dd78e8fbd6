#!/usr/bin/env bats
# A revocation ends the sessions of the key, and those of no other.
# stores: local zk
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and rules.bash
load ../../lib/shell/common
load ../../lib/shell/gate
load rules

# hold_lock MACHINE: starts a writer of that name, which keeps the lock of its log.
hold_lock() {
	admit_machine "$1"
	mkfifo "$1.pipe"
	exec {pipe}<>"$1.pipe"
	start "$1" exec_on "$1" bk-add "app.$1" "$1.pipe"
	echo 1 >&"$pipe"
	wait_until 60 has_line "app.$1"
}

has_line() {
	[ "$(bk-read "$1" 2>/dev/null)" = 1 ]
}

lock_state() {
	raw_as server "exists -bk/chains/$(chain_of "app.$1")/holder"
}

is_unlocked() {
	[ "$(lock_state "$1")" = ENONODE ]
}

# With ZooKeeper, the command itself waits for the end of the sessions.
revocation_frees_lock() {
	[ "$(lock_state web)" = OK ]
	if [ "$store" = zk ]; then
		wait_until 60 bk-ledger revoke web
		is_unlocked web
		return
	fi
	bk-ledger revoke web
	wait_until 60 is_unlocked web
	kill -USR1 "${pid[gate]}"
	wait_until 60 grep -q expired_sessions gate.log
	grep -E 'expired_sessions[a-z_]*": ?0' gate.log || fail 'the session has only expired'
}

@test "a revocation frees the locks of a connected writer, and no others" {
	new_gated_cluster
	hold_lock db
	hold_lock web
	suspend_process web
	revocation_frees_lock
	[ "$(lock_state db)" = OK ]
	run -1 grep 'session expired' db.log
}

# bats test_tags=quick
@test "a revocation frees the locks of a session without a connection" {
	new_gated_cluster
	hold_lock web
	stop web KILL
	revocation_frees_lock
}

# bats test_tags=quick,store:zk
@test "a gate ends the sessions that another gate has served" {
	new_gated_cluster
	hold_lock web
	stop web KILL
	stop gate
	start_gate
	revocation_frees_lock
}
