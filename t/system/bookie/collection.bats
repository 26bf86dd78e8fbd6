#!/usr/bin/env bats
# Garbage collection removes the ledgers whose metadata was deleted, and no
# others.
# stores: local zk

load ../../lib/shell/common
load ../../lib/shell/frames

setup() {
	enter_own_folder
	new_cluster
}

# create_ledger: creates a ledger with one replica and prints its id.
create_ledger() {
	bk-ledger create -E 1 -W 1 -A 1
}

has_entry() {
	expect "$addr" "$(read2 "$1" 0)" "$(got2 "$1" 0 "$(entry "$1" 0)")" \
	    2>/dev/null
}

lacks_ledger() {
	expect "$addr" "$(read2 "$1" 0)" "$(failed2 1 "$1" 0)" 2>/dev/null
}

@test "garbage collection removes a deleted ledger durably and keeps others" {
	local kept gone
	start_bookie b1 --gc-interval 200ms
	addr=127.0.0.1:${port[b1]}
	kept=$(create_ledger)
	gone=$(create_ledger)
	expect "$addr" "$(add2 "$kept" 0)" "$(added2 0 "$kept" 0)"
	expect "$addr" "$(add2 "$gone" 0)" "$(added2 0 "$gone" 0)"
	bk-ledger delete -y "$gone"
	wait_until 60 lacks_ledger "$gone"
	has_entry "$kept"
	grep -q "ledger $gone: removed" b1.log
	# The removal is durable once a later add has been acknowledged.
	expect "$addr" "$(add2 "$kept" 1)" "$(added2 0 "$kept" 1)"
	stop b1 KILL
	start_bookie b1
	lacks_ledger "$gone"
	has_entry "$kept"
}

@test "a fenced ledger stays fenced after garbage collection" {
	local gone
	start_bookie b1 --gc-interval 200ms
	addr=127.0.0.1:${port[b1]}
	gone=$(create_ledger)
	expect "$addr" "$(add2 "$gone" 0)" "$(added2 0 "$gone" 0)"
	expect "$addr" "$(fence2 "$gone" 0)" \
	    "$(got2 "$gone" 0 "$(entry "$gone" 0)")"
	bk-ledger delete -y "$gone"
	wait_until 60 lacks_ledger "$gone"
	expect "$addr" "$(add2 "$gone" 1)" "$(added2 104 "$gone" 1)"
	expect "$addr" "$(add2 "$gone" 1 x 0006)" "$(added2 104 "$gone" 1)"
	expect "$addr" "$(fence2 "$gone" 0)" "$(failed2 1 "$gone" 0)"
	stop b1 KILL
	start_bookie b1
	expect "$addr" "$(add2 "$gone" 1)" "$(added2 104 "$gone" 1)"
}

@test "garbage collection stops when too many ledgers vanish at once" {
	local adds i
	start_bookie b1
	addr=127.0.0.1:${port[b1]}
	adds=$(for i in {1000..1149}; do add2 "$i" 0 ''; done)
	frame "$addr" send "$adds" recv 150 >responses
	# Enable collection only now, because it would remove a smaller number
	# of unknown ledgers.
	stop b1
	start_bookie b1 --gc-interval 200ms
	wait_until 60 grep -q 'collection: stopped: 150 of 150' b1.log
	for i in 1000 1149; do
		expect "$addr" "$(read2 $i 0)" "$(got2 $i 0 "$(entry $i 0 '')")"
	done
}

# bats test_tags=store:zk
@test "garbage collection removes no ledger while ZooKeeper is unreachable" {
	start_bookie b1 --gc-interval 200ms
	addr=127.0.0.1:${port[b1]}
	kill -STOP "$ZK_PID"
	wait_until 60 is_stopped "$ZK_PID"
	expect "$addr" "$(add2 7 0)" "$(added2 0 7 0)"
	wait_until 60 grep -q 'continues to serve' b1.log
	has_entry 7
	kill -CONT "$ZK_PID"
	wait_until 60 lacks_ledger 7
}
