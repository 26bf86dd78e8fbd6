#!/usr/bin/env bats
# An admitted machine behind a gate: its limits, its key's replacement, and outages.

load ../../lib/shell/common
load ../../lib/shell/gate

setup() {
	enter_own_folder
	new_gated_cluster 1 --gc-interval 1s
	admit web7
}

admit() {
	bk-ledger admit "$1" "$(new_machine "$1")" "${@:2}"
}

# server_sets LINE...: adds these settings on the server.
server_sets() {
	printf '%s\n' "$@" >>server.conf
	stop gate
	start_gate
}

# limits LOG: prints the log's limits in bytes and seconds.
limits() {
	bk-ledger show "$1" | awk '/^keep-(size|time)/ { print $2 }' | xargs
}

has_lines() {
	[ "$(bk-read "$1" 2>/dev/null | xargs)" = "$2" ]
}

@test "the server's limits are a writer's settings of lowest priority" {
	server_sets 'keep-time 1h' 'bk-add.keep-size 5M'
	on web7 bk-add -m 1 plain.web7
	[ "$(limits plain.web7)" = '5242880 3600' ]
	on web7 bk-add --keep-time none -m 1 option.web7
	[ "$(limits option.web7)" = '5242880 0' ]
	echo archive | on web7 bk-add --raw archive.web7
	[ "$(limits archive.web7)" = '0 0' ]
	printf '%s\n' 'keep-time 2h' 'keep-size none' >>web7.conf
	on web7 bk-add -m 1 setting.web7
	[ "$(limits setting.web7)" = '0 7200' ]
}

@test "an invalid limit of the server limits nothing" {
	server_sets 'keep-time 30'
	run -0 on web7 bk-add -m 1 app.web7
	[[ $output = *"ignoring the server's setting keep-time"* ]]
	: >server.conf
	[ "$(limits app.web7)" = '0 0' ]
}

@test "a writer whose options differ from the log's limits warns once, and continues" {
	on web7 bk-add --keep-time 1h -m 1 app.web7
	run -0 on web7 bk-add --keep-time 1d --roll-size 1B app.web7 < <(seq 2 4)
	[[ ${#lines[@]} = 1 && $output = *'only to a new log'*'on the server' ]]
	has_lines app.web7 '1 2 3 4'
	[ "$(limits app.web7)" = '0 3600' ]
}

# bats test_tags=quick
@test "the bookie applies the limits of a writer that may only append" {
	local n
	server_sets 'keep-time 2s'
	mkfifo input
	start add exec_on web7 bash -c 'exec bk-add -o "%s\n" app.web7 <input'
	exec 7>input
	for n in 1 2 3; do
		echo $n >&7
		wait_until 60 grep -qx $n add.out
		wait_until 60 lacks_line $n
	done
	exec 7>&-
	await add
	[[ $status = 0 && ! -s add.log ]]
	grep -q 'app.web7: deleted' b1.log
	run -1 grep -i refus gate.log
}

lacks_line() {
	local all
	all=$(bk-read app.web7) && [[ $all != *"$1"* ]]
}

@test "a running shipper continues with a key that is installed over its old one" {
	echo 1 >app.log
	start ship exec_on web7 bk-ship --plain -F app.web7 app.log
	wait_until 60 has_lines app.web7 1
	bk-ledger admit web7 "$(bk-bookied --keygen new.key)"
	echo 2 >>app.log
	wait_until 60 has_lines app.web7 '1 2'
	mv new.key web7.key
	on web7 bk-add -m test other.web7
	wait_until 60 grep -q 'key is revoked' gate.log
	echo 3 >>app.log
	wait_until 60 has_lines app.web7 '1 2 3'
}

@test "a revoked machine loses its gate, and its shipper stores nothing more" {
	echo 1 >app.log
	start ship exec_on web7 bk-ship --plain -F app.web7 app.log
	wait_until 60 has_lines app.web7 1
	bk-ledger revoke web7
	echo 2 >>app.log
	run -77 on web7 bk-read app.web7
	wait_until 60 grep -q 'key is revoked' gate.log
	stop ship
	has_lines app.web7 1
}

# The bookie b2 reaches the metadata through the gate, and the clients open the store itself.
# bats test_tags=quick
@test "a bookie without its gate keeps the list, and lets an unknown key retry" {
	local through_gate=(--cluster "bk://127.0.0.1:${port[gate]}")
	start_bookie b2 "${through_gate[@]}"
	bk-add -E 2 -W 2 -A 2 -m 1 app.web7
	bk-add -E 2 -W 2 -A 2 -m 1 app.web8
	read_b2() {
		bk-read --key-file "$1.key" --bookie "127.0.0.1:${port[b2]}" "app.$1"
	}
	key=$(new_machine web8)
	[ "$(read_b2 web7)" = 1 ]
	run -77 read_b2 web8
	suspend_process gate
	bk-ledger admit web8 "$key"
	wait_until 60 is_undecided
	[ "$(read_b2 web7)" = 1 ]
	kill -CONT "${pid[gate]}"
	wait_until 60 read_b2 web8
}

is_undecided() {
	run read_b2 web8
	[[ $status != @(0|77) ]] && grep -q 'not current' b2.log
}
