#!/usr/bin/env bats
# "bk-ledger status", "metrics" and "cluster servers" learn the state of ZooKeeper from the
# gates. Relays to one real server stand for the servers of an ensemble.
# stores: local zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/gate

# responds NAME STATE MISMATCHES: sets the relay's response to "mntr".
responds() {
	printf '%s\t%s\n' zk_server_state "$2" zk_digest_mismatches_count "$3" \
	    zk_local_sessions 0 zk_quorum_size 3 >"$1.mntr"
}

start_gated_ensemble() {
	local name
	start_zookeeper
	zookeepers=()
	for name in z1 z2 z3; do
		port["$name"]=$(free_port)
		responds $name follower 0
		start $name python3 "$top/t/lib/python/zookeeper_relay.py" "${port[$name]}" \
		    "$ZK" $name.mntr
		wait_until 60 grep -q listening $name.out
		zookeepers+=("127.0.0.1:${port[$name]}")
	done
	responds z1 leader 0
	new_zookeeper_gates 3
	printf '%s 1\n' ensemble write-quorum ack-quorum >>server.conf
	start repair bk-ledger replicate --follow
	wait_until 60 grep -q auditor repair.log
	g1=127.0.0.1:${port[g1]} g2=127.0.0.1:${port[g2]} g3=127.0.0.1:${port[g3]}
}

# gauge_is NAME VALUES
gauge_is() {
	[ "$(bk-ledger metrics | awk "/^bk_cluster_$1[{]/ { print \$2 }" | xargs)" = "$2" ]
}

roles_are() {
	[ "$(bk-ledger cluster servers | cut -f 2 | xargs)" = "$1" ]
}

# only_problem_is PATTERN: status exits 1 for one problem.
only_problem_is() {
	run -1 bk-ledger status --all
	[[ $(grep -c ^problem <<<"$output") = 1 && $output = *$'\nproblem\t'$1* ]] ||
	    fail "$output"
}

# bats test_tags=store:zk
@test "each gate and its ZooKeeper are shown, and a dead gate is not a stopped ZooKeeper" {
	start_gated_ensemble
	run -0 bk-ledger status
	grep -Fx $'gate\tok\t'"3 of 3 up; ZooKeeper: $g1 leader, $g2 follower, $g3 follower" \
	    <<<"$output"
	[ "$(bk-ledger cluster servers)" = "$(printf '%s\t%s\n' "$g1" leader "$g2" follower "$g3" follower)" ]
	suspend_process g3
	only_problem_is "gate $g3 is down: no response"
	stop g3 KILL
	only_problem_is "gate $g3 is down: Connection refused*restart bk-gate"
	[[ $output = *$'metadata\tok'*"$g3 unknown"* && $output != *bk-zookeeper* ]]
	run -1 bk-ledger status -J
	jq -e '.gate | .state == "problem" and [.total, .up, .zookeepers_serving] == [3, 2, 2]' \
	    <<<"$output"
	wait_until 60 gauge_is gate_up '1 1 0'
	wait_until 60 gauge_is zookeeper_up '1 1'
	wait_until 60 roles_are 'leader follower unreachable'
}

# bats test_tags=store:zk
@test "a frozen or stopped ZooKeeper is not blamed on its gate" {
	start_gated_ensemble
	suspend_process z3
	only_problem_is "ZooKeeper server behind gate $g3 (*did not respond"
	wait_until 60 gauge_is gate_up '1 1 1'
	wait_until 60 gauge_is zookeeper_up '1 1 0'
	wait_until 60 roles_are 'leader follower no-quorum'
	stop z3 KILL
	only_problem_is "ZooKeeper server behind gate $g3 (*refused*restart bk-zookeeper"
	wait_until 60 roles_are 'leader follower stopped'
}

# bats test_tags=store:zk
@test "behind gates, a server whose data still differs is reported" {
	start_gated_ensemble
	responds z3 follower 152
	bk-ledger status
	responds z3 follower RISING
	only_problem_is "ZooKeeper server behind gate $g3: its data differs*discard"
	wait_until 60 gauge_is zookeeper_differs '0 0 1'
}

# bats test_tags=store:zk
@test "status checks all servers that the gates list, not only the configured one" {
	start_gated_ensemble
	stop g1
	start_zookeeper_gate g1 --servers "$gates"
	stop g3 KILL
	export BK_CLUSTER=bk://$g1
	only_problem_is "gate $g3 is down"
	wait_until 60 roles_are leader
}

# bats test_tags=store:zk
@test "only the rights monitor and admin show ZooKeeper, and a refusal is no problem" {
	local right
	start_gated_ensemble
	for right in monitor admin read; do
		list_machine "$right" "$right"
		printf '%s 1\n' ensemble write-quorum ack-quorum >>"$right.conf"
	done
	on monitor bk-ledger cluster servers | grep leader
	on admin bk-ledger cluster servers | grep leader
	run -77 on read bk-ledger cluster servers
	[[ $output = *"'monitor'"* && $output != *leader* ]]
	run -0 on monitor bk-ledger status
	[[ $output = *"$g1 leader"* && $output != *'bk-ledger: '* ]]
	run -0 on read bk-ledger status
	[[ $output = *"3 of 3 up; the right 'monitor'"* && $output != *'bk-ledger: '* ]]
}

# bats test_tags=store:local
@test "cluster servers needs gates and a key, and recognizes an embedded store" {
	run -64 bk-ledger cluster servers --cluster "zk://127.0.0.1:$(free_port)/ledgers"
	run -78 bk-ledger cluster servers --cluster bk://127.0.0.1:"$(free_port)"
	new_gated_cluster
	BK_CLUSTER=bk://127.0.0.1:${port[gate]} wait_until 60 roles_are embedded
}

# bats test_tags=store:local
@test "behind a gate, status still logs what is not an expected refusal" {
	new_gated_cluster
	list_machine watcher monitor
	echo "127.0.0.1:${port[gate]} $server_key" >client.peers
	run -1 on watcher bk-ledger status
	grep "^bk-ledger: bookie 127.0.0.1:${port[b1]}" <<<"$output" || fail "$output"
}
