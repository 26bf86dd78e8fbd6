#!/usr/bin/env bats
# Programs that keep running while their cluster moves to ZooKeeper.
# stores: zk

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/journal
load ../../../lib/shell/scenario

setup() {
	enter_own_folder
	new_cluster
	new=$BK_CLUSTER
	old=local:$dir/cluster
	export BK_CLUSTER=$old
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	start_bookie b1
}

holds() {
	[ "$(bk-read "$1" 2>/dev/null | xargs)" = "$2" ]
}

copy_metadata() {
	bk-ledger dump | bk-ledger load --cluster "$new"
}

move() {
	copy_metadata
	bk-ledger cluster moved "$new"
}

use_new_cluster() {
	export BK_CLUSTER=$new
	start_bookie b1
}

# expect_moved NAME...: each program exits with the status and message of a new one.
expect_moved() {
	local name message
	run -78 bk-read app
	message=${output#bk-read: }
	[[ $message = *"has moved to $new"* ]]
	for name; do
		await "$name"
		[ "$status" -eq 78 ] || fail "$name exited $status"
		grep -qF "$message" "$name.log"
	done
}

# Starts the clients that are listed in $clients, and waits until they work.
start_clients() {
	local syslog log name
	syslog=$(free_port)
	clients=(ship pattern old_ship add listen follow match repair worker busy_worker
	    subscriber topics publisher)
	start_hub h1 --shards 1
	echo one | tee app.txt >other.txt
	start ship bk-ship -F app app.txt
	start pattern bk-ship -F 'all.%f' '*.txt'
	start old_ship bk-ship --plain -F other other.txt
	start_scenario add bk-add piped
	start listen bk-listen received "tcp://127.0.0.1:$syslog"
	start repair bk-ledger replicate --follow
	hub-sub -s worker -c 0 jobs
	hub-sub -s busy -c 0 jobs
	hub-sub -s subscriber -c 0 jobs
	hub-sub -s topics -c 0 jobs
	start worker hub-sub -s worker --shared jobs -- cat
	start busy_worker hub-sub -s busy --shared jobs -- sh -c 'cat; exec sleep 600'
	start subscriber hub-sub -s subscriber jobs
	start topics hub-sub -s topics --match 'j*'
	start_scenario publisher hub-pub jobs
	echo one | tee add.in >publisher.in
	wait_until 60 listens "$syslog"
	echo one >"/dev/tcp/127.0.0.1/$syslog"
	for log in app all.app.txt other piped received; do
		wait_until 60 holds $log one
	done
	start follow bk-read -f app
	start match bk-read -F --match 'all.*'
	for name in follow match worker busy_worker subscriber topics; do
		wait_until 60 grep -q one $name.out
	done
	start_scenario library libbk_log move
	await_step library open
}

@test "clients that outlive their servers exit after the move" {
	start_clients
	stop h1
	stop b1
	echo two | tee -a app.txt >add.in
	move
	expect_moved "${clients[@]}"
	finish_scenario library
}

@test "idle clients and running servers exit once the store is marked" {
	start_clients
	# A bookie that joins the new cluster sets the mark while others may be running.
	echo "$new" >cluster/moved
	expect_moved "${clients[@]}" b1 h1
	finish_scenario library
}

@test "the clients of the local hub and bookies exit once the store is marked" {
	unset BK_CLUSTER
	echo one >app.txt
	hub-sub -s worker -c 0 jobs
	start ship bk-ship -F app app.txt
	start worker hub-sub -s worker --shared jobs -- cat
	start_scenario publisher hub-pub jobs
	echo one >publisher.in
	wait_until 60 grep -q one worker.out
	wait_until 60 holds app one
	echo "$new" >"$XDG_STATE_HOME/bk/store/moved"
	expect_moved ship worker publisher
}

# bats test_tags=root,extra
@test "bk-journal exits after the move, and continues in the new cluster" {
	start_journald
	start shipper with_journal bk-journal -F log
	wait_until 60 has_journal log
	stop b1
	journal_say during
	move
	expect_moved shipper
	use_new_cluster
	start shipper with_journal bk-journal -F log
	wait_until 60 has_journal log
}

@test "lines that are shipped after the dump are stored once" {
	echo 1 >app.txt
	start ship bk-ship -F app app.txt
	wait_until 60 holds app 1
	copy_metadata
	echo 2 >>app.txt
	wait_until 60 holds app '1 2'
	stop b1
	echo 3 >>app.txt
	bk-ledger cluster moved "$new"
	expect_moved ship
	use_new_cluster
	echo 4 >>app.txt
	bk-ship app app.txt
	holds app '1 2 3 4'
}

@test "a move is refused if a log has gained a ledger, even after a second load" {
	bk-add -m 1 app
	copy_metadata
	bk-add -m 2 app
	stop b1
	run -77 bk-ledger cluster moved "$new"
	[[ $output = *'lacks ledger'* ]]
	run -73 copy_metadata
	run -77 bk-ledger cluster moved "$new"
	[[ $output = *'lacks the latest changes to the log app'* ]]
}

@test "a move is refused if a writer has replaced a bookie since the dump" {
	start_scenario add bk-add --wait app
	echo 1 >add.in
	wait_until 60 holds app 1
	copy_metadata
	start_bookie b2
	stop b1
	echo 2 >add.in
	wait_until 60 sh -c "bk-read -n 1 app | grep -qx 2"
	stop b2
	run -77 bk-ledger cluster moved "$new"
	[[ $output = *'lacks the latest changes to ledger'* ]]
}

@test "a move is refused if a bookie has run during the comparison" {
	stop b1
	copy_metadata
	kill -STOP "$ZK_PID"
	start moved bk-ledger cluster moved "$new"
	# The command connects to ZooKeeper after it has found no bookie.
	wait_until 60 sh -c "ss -Htnp dst $ZK | grep -q pid=${pid[moved]}," &&
	    start_bookie b1 && stop b1 || :
	kill -CONT "$ZK_PID"
	await moved
	[ "$status" -eq 77 ]
	grep -q 'a bookie has started' moved.log
	bk-ledger cluster moved "$new"
}

# expect_suspected ID: the new cluster reports that the ledger may have lost its entries.
expect_suspected() {
	use_new_cluster
	run -1 bk-ledger check
	[[ $output = *"recover --lose-entries $1"* ]]
	run bk-ledger recover -y "$1"
	[[ $output = *'if it ever had entries, they are lost'* ]]
}

# Sets $id to an open ledger, saves a dump, and then deletes the ledger and its entry.
lose_ledger() {
	start_scenario add bk-add app
	echo 1 >add.in
	wait_until 60 holds app 1
	stop add KILL
	bk-ledger dump >saved
	id=$(awk '$1 == "ledger" { print $2 }' saved)
	bk-ledger delete -y --force "$id"
	bk-ledger compact
	bk-ledger compact
	stop b1
}

@test "a ledger that was collected after the dump is still reported after the move" {
	lose_ledger
	bk-ledger load --cluster "$new" <saved
	bk-ledger cluster moved "$new"
	expect_suspected "$id"
}

@test "a ledger that the old store had restored is still reported after the move" {
	lose_ledger
	bk-ledger load <saved
	move
	expect_suspected "$id"
}

@test "an old copy of a bookie's files does not pass for an empty ledger after the move" {
	start_scenario add bk-add --wait app
	wait_until 60 sh -c 'bk-ledger dump | grep -q ^page'
	stop b1
	cp -a b1 old-copy
	start_bookie b1
	echo 1 >add.in
	wait_until 60 holds app 1
	stop add KILL
	stop b1
	move
	rm -r b1
	mv old-copy b1
	export BK_CLUSTER=$new
	launch_bookie b1
	wait_until 60 ready_or_dead b1
	grep -E 'old(er)? copy|out of date|outdated' b1.log
	run -1 bk-ledger check
}

@test "the empty ledger of an idle writer is not reported as lost after the move" {
	start_scenario add bk-add app
	wait_until 60 sh -c 'bk-ledger dump | grep -q ^page'
	id=$(bk-ledger dump | awk '$1 == "ledger" { print $2 }')
	stop b1
	move
	expect_moved add
	use_new_cluster
	bk-ledger check
	run --separate-stderr -0 bk-ledger recover -y "$id"
	[[ $stderr != *lost* ]]
	bk-ledger check
	run bk-ledger status
	[[ $output = *'0 of 1 ledger(s) under-replicated'* && $output != *lose-entries* ]]
}

@test "a ledger that was deleted just before the move is collected without a problem" {
	bk-add -m line kept
	bk-add -m line scratch
	bk-ledger delete -y scratch
	stop b1
	move
	use_new_cluster
	bk-ledger compact
	run bk-ledger status --all
	grep -P '^collection\tok' <<<"$output" || fail "the deletion is taken for a restore: $output"
	run ! grep 'have no metadata' b1.log
	holds kept line
}

# expect_kept: the bookie keeps the entries, so that a dump can bring the log back.
expect_kept() {
	use_new_cluster
	bk-ledger compact || :
	run -1 bk-ledger status --all
	[[ $output = *'have no metadata'* ]] || fail "the lost ledger is not kept: $output"
	bk-ledger load <saved
	holds lost line
}

@test "a ledger that an earlier restore has lost is kept after the move" {
	stop b1
	cp -a cluster early
	start_bookie b1
	bk-add -m line lost
	bk-ledger dump >saved
	stop b1
	rm -r cluster
	mv early cluster
	start_bookie b1
	wait_until 60 grep -q 'have no metadata' b1.log
	stop b1
	move
	expect_kept
}

@test "a ledger that the old store lost just before the move is kept" {
	bk-ledger dump >early
	bk-add -m line lost
	bk-ledger dump >saved
	stop b1
	rm -r cluster
	bk-ledger load <early
	move
	expect_kept
}

@test "the cluster's settings, the bookies' flags and forced deletions survive the move" {
	bk-add -m line app
	bk-add -m second app
	bk-ledger delete -y --force "$(bk-ledger list -o '%l\n' app | head -n 1)"
	bk-ledger cluster set lost-delay=3h
	bk-ledger replicate --off=2h
	bk-ledger bookie --read-only "$(bk-ledger bookies -o %i)"
	bk-ledger check
	stop b1
	move
	use_new_cluster
	bk-ledger check
	[ "$(bk-ledger cluster -o '%d %R')" = '10800 off' ]
	wait_until 60 sh -c 'bk-ledger bookies | grep read-only'
}

@test "the default retention that a restore has left survives the move" {
	echo 'keep-time 30d' | tree-check "$old" put -bk/default-retention
	stop b1
	move
	[ "$(tree-check "$new" get -bk/default-retention)" = 'keep-time 30d' ]
}
