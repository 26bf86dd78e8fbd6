#!/usr/bin/env bats
# A gate reaches ZooKeeper over IPv6, and says why a client's link to ZooKeeper fails.
# stores: zk
# files: in memory

# shellcheck disable=SC2034,SC2154 # variables of common.bash and gate.bash
load ../../lib/shell/common
load ../../lib/shell/gate

# Each case starts its own ZooKeeper, because a gate's root is fixed.
setup_file() {
	trace_failures_only
}

teardown_file() {
	:
}

exec_inside() {
	exec nsenter --net --target "${pid[network]}" "$@"
}

inside() (
	exec_inside "$@"
)

# bats test_tags=root,extra
@test "a gate serves its clients on a machine that has only IPv6" {
	local host
	start network unshare --net sh -ec 'ip link set lo up
	    ip address add fd00::1/64 dev lo nodad; echo ready; exec sleep infinity'
	wait_until 60 grep -q ready network.out
	write_zookeeper "$dir/zk" 127.0.0.1:2181
	sed -i /^clientPortAddress/d zk/zoo.cfg
	export -f run_zookeeper
	# shellcheck disable=SC2016 # expanded by the inner shell
	start zookeeper exec_inside bash -c 'run_zookeeper "$0"' "$dir/zk"
	new_server_key
	wait_until 120 inside bk-ledger cluster init --cluster zk://127.0.0.1/ledgers
	for host in 127.0.0.1 '[::1]' '[fd00::1]'; do
		start gate exec_inside bk-gate --cluster "zk://$host/ledgers" --listen '[fd00::1]:3180'
		wait_until 60 inside bk-ledger cluster --cluster 'bk://[fd00::1]'
		stop gate
	done
}

@test "a gate names ZooKeeper's limit of connections, and blames the quorum only in an outage" {
	start_zookeeper
	bk-ledger cluster init --cluster "zk://$ZK/ledgers"
	stop_zookeeper
	sed -i 's/^maxClientCnxns=.*/maxClientCnxns=1/' "$ZK_HOME/zoo.cfg"
	restart_zookeeper
	new_server_key
	zookeepers=("$ZK")
	port[g1]=$(free_port) port[g2]=$(free_port)
	start_zookeeper_gate g1
	wait_until 60 grep -q 'store: connected' g1.log
	# The first gate has the only connection, so the second lacks even its own.
	start_zookeeper_gate g2
	names_limit() {
		run -69 bk-ledger cluster --cluster "bk://127.0.0.1:${port[$1]}"
		[[ $output = *maxClientCnxns* && $output != *quorum* ]]
	}
	names_limit g1
	grep 'warning: .*maxClientCnxns' g1.log
	wait_until 120 names_limit g2
	stop_zookeeper
	run -69 bk-ledger cluster --cluster "bk://127.0.0.1:${port[g1]}"
	[[ $output = *'is stopped or has no quorum'* ]]
	grep 'cannot serve .*is stopped or has no quorum' g1.log
}
