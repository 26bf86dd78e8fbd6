#!/usr/bin/env bats
# A bookie refuses to serve ledgers whose ids a restored metadata store has given to others,
# and never mistakes a ledger that is in use for one of them.
# stores: local zk
# files: in memory

load ../../lib/shell/common

# Tests replace the data of ZooKeeper, so each one has its own server.
setup_file() {
	:
}

teardown_file() {
	:
}

setup() {
	enter_own_folder
	start_store
	new_cluster
	files=$dir/cluster
	[ "$store" = local ] || files=$ZK_HOME/data
	export BK_CONFIG=$dir/config
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
}

# Saves the store while it knows the bookies b1 and b2. Only b1 has a log, "before".
take_snapshot() {
	start_bookie b2 --id b2
	stop b2
	start_bookie b1 --id b1
	bk-add -m kept before
	stop b1
	cp -a "$files" snapshot
}

# A collection waits until the running bookies have updated their history nodes.
await_history() {
	bk-ledger compact --bookie b1
}

# write_payroll [OPTION...]: writes three ledgers to b1, which keeps running.
write_payroll() {
	local i
	start_bookie b1 --id b1
	for i in 1 2 3; do
		bk-add -m "payroll $i" "$@" payroll
	done
	await_history
}

roll_back() {
	if [ "$store" = zk ]; then
		# shellcheck disable=SC2034 # stop reads it
		pid[zookeeper]=$ZK_PID
		stop zookeeper KILL
	fi
	mv "$files" "replaced.$((++replacements))"
	cp -a snapshot "$files"
	[ "$store" = local ] || restart_zookeeper
}

# Takes the id counter past the ids of the payroll, with ledgers on b2.
write_orders() {
	local i
	start_bookie b2 --id b2
	for i in {1..5}; do
		bk-add -m "order $i" orders
	done
}

reuse_ids() {
	stop b1
	roll_back
	write_orders
}

# b1 exits by itself, and names the remedy.
has_refused() {
	wait_until 60 has_ended "${pid[b1]}"
	await b1 || :
	[ "$status" -eq 74 ]
	grep -q "given the ids of 3 of .*'bk-ledger bookie --accept-damage b1'" b1.log
}

refuses_to_start() {
	launch_bookie b1 --id b1
	has_refused
}

@test "a rollback without reuse is no reason to refuse, whatever the bookie's clock says" {
	local id
	# The embedded store dates each change by the clock of the process that makes it.
	perl -e 'print pack "q2", -3 * 86400, 0' >offset
	CLOCK_OFFSET_FILE=$dir/offset LD_PRELOAD=$build/t/preload/clock_jump.so \
	    start_bookie b1 --id b1
	bk-add -m kept before
	# The snapshot has this ledger, but the bookie receives it only afterwards.
	id=$(bk-ledger create)
	await_history
	cp -a "$files" snapshot
	bk-add -m line "$id"
	await_history
	stop b1
	roll_back
	start_bookie b1 --id b1
	[ "$(bk-read before)" = kept ]
}

restart_store() {
	[ "$store" = zk ] || return 0
	# shellcheck disable=SC2034 # stop reads it
	pid[zookeeper]=$ZK_PID
	stop zookeeper KILL
	restart_zookeeper
}

@test "a ledger from a fast clock is no reused id, and hides none" {
	start_bookie b2 --id b2
	stop b2
	FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 with_clock +1d restart_store
	start_bookie b1 --id b1
	LD_PRELOAD=$build/t/preload/clock_jump.so bk-add -m kept audit
	await_history
	stop b1
	restart_store
	# The file HISTORY of release 0.6.0 has no times.
	sed -i -E 's/^(.{59}) .*/\1/' b1/data/current/HISTORY
	start_bookie b1 --id b1
	await_history
	stop b1
	cp -a "$files" snapshot
	write_payroll
	reuse_ids
	refuses_to_start
	bk-ledger bookie --accept-damage b1
	start_bookie b1 --id b1
	[ "$(bk-read audit)" = kept ]
}

# bats test_tags=store:zk
@test "a new ledger that a bookie received before it reached the restored store is kept" {
	local id
	port[link]=$(free_port)
	start link wan "${port[link]}" "${ZK#*:}"
	wait_until 60 grep -q listening link.out
	start_bookie b1 --id b1 --stay-listed --cluster "${BK_CLUSTER/$ZK/127.0.0.1:${port[link]}}"
	await_history
	cp -a "$files" snapshot
	bk-add -m lost lost
	await_history
	stop link KILL
	roll_back
	bk-ledger cluster restored
	bk-add -m new new
	start link wan "${port[link]}" "${ZK#*:}"
	wait_until 60 grep -q 'collection: keeping 1 ledgers' b1.log
	[ "$(bk-read new)" = new ]
}

@test "ledgers that a load has recreated in the restored store are kept" {
	local plain
	take_snapshot
	write_payroll
	plain=$(bk-ledger create)
	bk-add -m plain "$plain"
	await_history
	bk-ledger dump >newer.dump
	stop b1
	roll_back
	bk-ledger load <newer.dump
	start_bookie b1 --id b1 --accept-damage
	[ "$(bk-read payroll)" = "$(printf 'payroll %d\n' 1 2 3)" ]
	[ "$(bk-read "$plain")" = plain ]
}

@test "ledgers that a second restore has recreated are kept" {
	start_bookie b3
	bk-add -m saved saved
	bk-ledger backup backup
	stop b3
	[ "$store" = zk ] || mv cluster first
	[ "$store" = local ] || BK_CLUSTER=zk://$ZK/second
	bk-ledger cluster init
	start_bookie b1 --id b1
	start_bookie b2 --id b2
	stop b1
	stop b2
	cp -a "$files" snapshot
	start_bookie b1 --id b1
	bk-ledger restore backup
	await_history
	stop b1
	roll_back
	start_bookie b2 --id b2
	bk-ledger restore backup
	start_bookie b1 --id b1 --accept-damage
	run ! grep discarded b1.log
}

@test "a bookie refuses reused ids until the damage is accepted, also after 'cluster restored'" {
	take_snapshot
	echo secret >password
	write_payroll --password-file password
	reuse_ids
	refuses_to_start
	bk-ledger cluster restored
	refuses_to_start
	bk-ledger bookie --accept-damage b1
	start_bookie b1 --id b1
	[ "$(grep -c 'discarded the entries' b1.log)" -eq 3 ]
	stop b1 KILL
	# The new ledgers, which have another password, can move to this bookie.
	start_bookie b1 --id b1
	bk-ledger bookie --retire --wait b2
	[ "$(bk-read orders)" = "$(printf 'order %d\n' {1..5})" ]
	[ "$(bk-read before)" = kept ]
}

# bats test_tags=store:zk
@test "a running bookie exits when it finds reused ids, even with --accept-damage" {
	take_snapshot
	write_payroll
	stop b1
	start_bookie b1 --id b1 --accept-damage
	suspend_process b1
	roll_back
	write_orders
	kill -CONT "${pid[b1]}"
	has_refused
	refuses_to_start
}

@test "a chosen high id and a load of another log do not hide reused ids" {
	take_snapshot
	start_bookie b1 --id b1
	bk-ledger create --id 1000000000000 | xargs bk-add -m high
	bk-add -m deleted deleted
	bk-ledger dump >older.dump
	bk-ledger delete -y deleted
	stop b1
	rm -r snapshot
	cp -a "$files" snapshot
	write_payroll
	reuse_ids
	bk-ledger load <older.dump
	refuses_to_start
}

@test "times that an older release has left behind in the file HISTORY are not used" {
	take_snapshot
	write_payroll
	stop b1
	# Release 0.6.0 overwrites the first three numbers, and ends them with a newline.
	sed -i 's/^\(.\{59\}\) \(.\{19\}\) .*/\1\n\2 0000000000000000001/' b1/data/current/HISTORY
	roll_back
	start_bookie b1 --id b1
	[ "$(bk-read before)" = kept ]
}
