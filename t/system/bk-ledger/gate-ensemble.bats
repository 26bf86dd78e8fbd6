#!/usr/bin/env bats
# The gates report on real ensembles that have no quorum, or two.
# limit: 600 s
# bats file_tags=slow,release
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/ensemble
load ../../lib/shell/gate

# start_members NAME...
start_members() {
	local name
	zookeepers=()
	for name; do
		start_member "$name" -Dzookeeper.4lw.commands.whitelist=srvr,mntr
		zookeepers+=("127.0.0.1:${port[$name]}")
	done
	await_quorum "$@"
}

roles_are() {
	[ "$(bk-ledger cluster servers | cut -f 2 | xargs)" = "$1" ]
}

@test "without a quorum, status names the stopped ZooKeeper and the dead gate" {
	write_ensemble z1 z2 z3
	start_members z1 z2 z3
	new_zookeeper_gates 3
	stop z2 KILL
	stop z3 KILL
	stop g3 KILL
	# A gate that starts without a quorum reports too.
	stop g1
	start_zookeeper_gate g1
	wait_until 120 roles_are 'no-quorum stopped unreachable'
	run -1 bk-ledger status --all
	[[ $output = *$'metadata\tproblem\tcannot be used'*'restart bk-zookeeper'* ]]
	[[ $output = *"2 of 3 up; ZooKeeper: 127.0.0.1:${port[g1]} no-quorum"* ]]
	[[ $output = *$'problem\t'"gate 127.0.0.1:${port[g3]} is down"* ]]
	[ "$(grep -o '^problem.ZooKeeper server behind gate [0-9.:]*' <<<"$output")" = \
	    $'problem\t'"ZooKeeper server behind gate 127.0.0.1:${port[g2]}" ]
}

@test "two leaders behind gates are a split quorum, but two gates of one leader are not" {
	write_ensemble z1
	write_ensemble z2
	start_members z1 z2
	bk-ledger cluster init --cluster "$(uri_of z2)"
	new_zookeeper_gates 3
	run -1 bk-ledger status --all --cluster "bk://127.0.0.1:${port[g1]},127.0.0.1:${port[g2]}"
	[[ $output = *"quorum is split: each of these servers is a leader: 127.0.0.1:${port[g1]} 127"* ]]
	run -1 bk-ledger status --all --cluster "bk://127.0.0.1:${port[g1]},127.0.0.1:${port[g3]}"
	[[ $output = *$'metadata\tok'* ]]
}
