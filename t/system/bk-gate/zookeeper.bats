#!/usr/bin/env bats
# Gates in front of ZooKeeper. t/unit/meta/gate_link.c tests their sessions.
# stores: zk
# limit: 600 s

# shellcheck disable=SC2034,SC2154 # variables of common.bash and gate.bash
load ../../lib/shell/common
load ../../lib/shell/ensemble
load ../../lib/shell/gate

# Each case starts its own ZooKeeper, because a gate's root is fixed.
setup_file() {
	trace_failures_only
}

teardown_file() {
	:
}

has_lines() {
	[ "$(bk-read app.web 2>/dev/null)" = "$(seq "$1")" ]
}

# start_writer GATES: starts a writer of app.web that creates a ledger after each line.
start_writer() {
	admit_machine web
	mkfifo pipe
	exec 7<>pipe
	start writer exec_on web bk-add -v --cluster "bk://$1" --roll-size 1 app.web pipe 7>&-
	lines=0
	writes_on
}

# The ledger for the first line may exist already, so only the second needs the metadata.
writes_on() {
	for _ in 1 2; do
		echo $((++lines)) >&7
		wait_until 120 has_lines "$lines" || return
	done
}

kept_session() {
	run -1 grep 'session expired' writer.log
	run -1 grep 'refused a request' g?.log
}

# start_link GATE [OPTION...]: starts a proxy for the gate at the address $link.
start_link() {
	link=127.0.0.1:$(free_port)
	start link wan "${@:2}" "${link#*:}" "${port[$1]}"
	wait_until 60 grep -q listening link.out
}

@test "a writer keeps its session when its gate is cut off or killed" {
	start_zookeeper
	new_zookeeper_gates 3 3
	start_link g1
	start_writer "$link,${gates#*,}"
	kill -USR1 "${pid[link]}"
	writes_on
	grep -q "gate $link: no response" writer.log
	kill -USR2 "${pid[link]}"
	kill -KILL "${pid[g2]}"
	writes_on
	kept_session
}

@test "revoke waits for each of two gates whose hosts have the same name" {
	start_zookeeper
	new_zookeeper_gates 2
	admit_machine web
	suspend_process g2
	run -75 bk-ledger revoke web
	[[ $output = *"not confirmed by gate $HOSTNAME"* ]]
	kill -CONT "${pid[g2]}"
	wait_until 60 bk-ledger revoke web
	stop g2
	start_zookeeper_gate g2
	await_gate g2
	bk-ledger revoke web
}

@test "a new program skips a frozen gate" {
	start_zookeeper
	new_zookeeper_gates 2
	kill -STOP "${pid[g1]}"
	bk-ledger cluster
}

@test "a slow link to one of several gates is not taken for a failure" {
	start_zookeeper
	new_zookeeper_gates
	# The list of names is one response, which takes longer than the session's timeout.
	mkdir in
	for n in {100..199}; do echo line >"in/$(printf "$n%0150d" 0)"; done
	bk-ship -E 1 -W 1 -A 1 %f "$PWD/in/*"
	start_link g1 -r 1200 -w 600
	run -0 --separate-stderr bk-read -v --cluster "bk://$link,$link" --match '199*' -o '%s\n'
	[ "$output" = line ]
	[[ $stderr != *'metadata store'* ]]
}

listings() {
	ask_zookeeper mntr | awk '/get_children_cache_(hits|misses)/ { n += $2 } END { print n }'
}

# listings_for COMMAND: prints how many listings 20 connections with that command cause.
listings_for() {
	local before
	before=$(listings)
	for _ in {1..20}; do answers OK "$1" || return; done
	echo $(($(listings) - before))
}

@test "a new connection finds its log without a listing of all names" {
	load rules
	start_zookeeper
	new_zookeeper_gates
	port[gate]=${port[g1]}
	admit_machine web
	on web bk-add -E 1 -W 1 -A 1 -m 1 app.web
	names=$(listings_for 'list -bk/names')
	chain=$(listings_for "get -bk/chains/$(chain_of app.web)")
	((chain < names - 10)) || fail "$chain listings for a chain, and $names for the names"
}

@test "the server's key administers a protected cluster, and the gate follows" {
	start_zookeeper
	(umask 077 && echo bk:secret >auth)
	new_zookeeper_gates 1 3
	for name in b1 b2 b3 g1; do stop $name; done
	wait_until 60 bk-ledger cluster protect --cluster "zk://$ZK/ledgers" --auth-file auth
	start_zookeeper_gate g1 --auth-file auth
	start_bookies 3
	admit_machine web
	# The gate must not write its revocations into a cluster that is being destroyed.
	admit_machine stolen
	bk-ledger revoke stolen
	seq 3 | on web bk-add --wait app.web
	bk-ledger backup backups
	bk-ledger dump >metadata
	id=$(bk-ledger cluster -o %I)
	for name in b1 b2 b3; do stop $name; done
	bk-ledger cluster destroy -y --id "$id"
	stop g1
	start_zookeeper_gate g1 --auth-file auth
	wait_until 60 grep -q connected g1.log
	[[ $(bk-ledger cluster servers) = *$'\t'leader ]]
	run -78 bk-ledger list
	bk-ledger cluster init
	bk-ledger load <metadata
	start_bookies 3
	echo 4 | on web bk-add --wait app.web
	has_lines 4

	for name in b1 b2 b3; do stop $name; done
	rm -r b1 b2 b3
	bk-ledger cluster destroy -y --id "$id"
	bk-ledger cluster init
	start_bookies 3
	bk-ledger restore backups
	has_lines 3
	echo 4 | on web bk-add --wait app.web
	has_lines 4
}

start_servers() {
	write_ensemble z1 z2 z3
	for name in z1 z2 z3; do start_member $name; done
	await_quorum z1 z2 z3
	zookeepers=("127.0.0.1:${port[z1]}" "127.0.0.1:${port[z2]}" "127.0.0.1:${port[z3]}")
	new_zookeeper_gates 3 3
}

# bats test_tags=release
@test "an admitted writer keeps its session when the leader's machine freezes" {
	start_servers
	start_writer "$gates"
	for n in 1 2 3; do
		if has_role z$n leader; then kill -STOP "${pid[z$n]}" "${pid[g$n]}"; fi
	done
	writes_on
	kept_session
}

# bats test_tags=release
@test "a gate never serves a key that was revoked while its server was away" {
	start_servers
	admit_machine web
	on web bk-add -m 1 app.web
	kill -STOP "${pid[z3]}" "${pid[g3]}"
	run bk-ledger revoke web
	[[ $status = 0 || $status = 75 ]]
	# The gate returns before its ZooKeeper does.
	third=(--cluster "bk://127.0.0.1:${port[g3]}")
	kill -CONT "${pid[g3]}"
	run ! on web bk-add "${third[@]}" -m 2 app.web
	kill -CONT "${pid[z3]}"
	run ! on web bk-add "${third[@]}" -m 2 app.web
	await_gate g3
	run ! on web bk-read "${third[@]}" app.web
	has_lines 1
}
