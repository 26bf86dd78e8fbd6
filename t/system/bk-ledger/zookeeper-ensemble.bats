#!/usr/bin/env bats
# Real ensembles: the watcher of bk-server ends only a server whose own write has failed,
# and "bk-ledger status" reports a split quorum.
# limit: 600 s
# bats file_tags=slow,release
# suite: ops

load ../../lib/shell/common
load ../../lib/shell/ensemble

# Each command opens and closes a session, which ZooKeeper writes to disk.
keep_writing() {
	trap - DEBUG ERR
	while sleep 0.1; do
		timeout 5 bk-ledger cluster || :
	done
}

# find_roles: waits for all servers, and sets $leader and $followers.
find_roles() {
	local name
	await_quorum z1 z2 z3
	leader='' followers=()
	for name in z1 z2 z3; do
		if has_role $name leader; then
			leader=$name
		else
			followers+=("$name")
		fi
	done
	[ -n "$leader" ]
}

last_zxid() {
	ZK=127.0.0.1:${port[$leader]} ask_zookeeper srvr | sed -n 's/^Zxid: //p'
}

has_passed() {
	(($(last_zxid) > $1))
}

# fill_disk NAME: each further write to a file fails, and the watcher must end the server.
fill_disk() {
	prlimit --pid "${pid[$1]}" --fsize=1
	await "$1"
	wait_until 60 grep -q 'ZooKeeper was ended' "$1.log"
}

# loses_leader COMMAND: the followers elect a new leader, and neither was ended.
loses_leader() {
	local name epoch
	wait_until 120 has_passed $(($(last_zxid) + 10))
	epoch=$(($(last_zxid) >> 32))
	"$@"
	start_member "$leader" "${options[@]}"
	wait_until 180 find_roles
	wait_until 120 has_passed $(((epoch + 1) << 32))
	for name in z1 z2 z3; do
		run ! has_ended "${pid[$name]}"
	done
}

crash_leader() {
	stop "$leader" KILL
}

fill_leaders_disk() {
	fill_disk "$leader"
}

# The followers sync slowly, so they are writing when they lose the leader.
ends_only_the_failed_server() {
	local name i options=("$@")
	write_ensemble z1 z2 z3
	for name in z1 z2 z3; do
		start_member $name "$@"
	done
	find_roles
	BK_CLUSTER=$(uri_of z1 z2 z3)
	export BK_CLUSTER
	bk-ledger cluster init
	touch z{1,2,3}/slow.sync
	for i in 1 2 3 4; do
		start writer$i keep_writing
	done
	loses_leader crash_leader
	loses_leader fill_leaders_disk
	fill_disk "${followers[0]}"
	has_role "$leader" leader
}

@test "with Debian's ZooKeeper, a full disk ends a server, but the loss of its leader does not" {
	ends_only_the_failed_server
}

@test "with the latest ZooKeeper, a full disk ends a server, but the loss of its leader does not" {
	local jars
	jars=$("$top/t/interop/run" --zookeeper) || fail "$jars"
	ends_only_the_failed_server -cp "$jars/*"
}

# differs_are VALUES
differs_are() {
	[ "$(bk-ledger metrics | awk '/^bk_cluster_zookeeper_differs/ { print $2 }' | xargs)" = "$1" ]
}

@test "two leaders are a split quorum, even without mntr, but one leader with two names is not" {
	local name
	write_ensemble z1
	write_ensemble z2
	start_member z1 -Dzookeeper.4lw.commands.whitelist=srvr,mntr
	start_member z2
	await_quorum z1 z2
	for name in z1 z2; do
		bk-ledger cluster init --cluster "$(uri_of $name)"
	done
	BK_CLUSTER=$(uri_of z1 z2)
	export BK_CLUSTER
	run -1 bk-ledger status --all
	[[ $output = *"quorum is split: each of these servers is a leader: 127.0.0.1:${port[z1]} 127"* ]]
	[[ $output != *discard* ]]
	wait_until 60 differs_are '1 1'
	BK_CLUSTER=zk://127.0.0.1:${port[z1]},localhost:${port[z1]}/ledgers
	run -1 bk-ledger status --all
	[[ $output = *$'metadata\tok'* ]]
	differs_are '0 0'
}
