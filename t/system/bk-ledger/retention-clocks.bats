#!/usr/bin/env bats
# Retention by age when the clock of one program is wrong.
# stores: local zk
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config FAKETIME_DONT_FAKE_MONOTONIC=1
	# The bookie must not apply the limits before the commands do.
	start_bookie b1 --gc-interval 1h
}

compacts_to() {
	bk-ledger compact && [ "$(bk-read log)" = "$1" ]
}

check_offset() {
	bk-ledger create --keep-time 30d log
	bk-add -m 1 log
	with_clock "$1" bk-add -m 2 log
	with_clock "$1" bk-add -m 3 log
	with_clock "$1" bk-ledger compact
	prints_nothing with_clock "$1" bk-ledger truncate -y --older 30d log
	bk-add -m 4 log
	prints_nothing bk-ledger truncate -y --older 30d log
	compacts_to "$(seq 4)"
	bk-ledger set -y --keep-time 100ms log
	wait_until 60 compacts_to ''
}

@test "a slow clock neither expires recent entries nor stops retention" {
	check_offset -400d
}

@test "a fast clock neither expires recent entries nor stops retention" {
	check_offset +400d
}

@test "a client whose clock is always behind loses no recent entry" {
	bk-ledger create --keep-time 7d log
	for i in 1 2 3 4; do
		with_clock -30d bk-add -m "$i" log
	done
	compacts_to "$(seq 4)"
}

# import_old_log: creates a log whose ledgers began 50, 40 and 20 days ago.
import_old_log() {
	with_clock -50d bk-add -m 1 old
	with_clock -40d bk-add -m 2 old
	with_clock -20d bk-add -m 3 old
	bk-ledger export old >old.export
	bk-ledger import log <old.export
}

@test "imported ledgers keep their age" {
	import_old_log
	bk-ledger set -y --keep-time 30d log
	bk-add -m 4 log
	[ "$(bk-read log)" = "$(seq 2 4)" ]
}

@test "a dump of imported ledgers loads into the same cluster without a conflict" {
	import_old_log
	bk-ledger dump >backup
	bk-ledger load <backup
	bk-ledger dump | cmp - backup
}

@test "loaded ledgers keep their age" {
	with_clock -50d bk-add -m 1 log
	with_clock -40d bk-add -m 2 log
	with_clock -20d bk-add -m 3 log
	bk-ledger dump >backup
	bk-ledger delete -y log
	bk-ledger load <backup
	bk-ledger set -y --keep-time 30d log
	compacts_to "$(seq 2 3)"
}

# clock_writes: prints the version of the node -bk/names. Each reading of the
# metadata store's clock writes that node twice.
clock_writes() {
	tree-check "$BK_CLUSTER" version -bk/names
}

@test "a repeated age check writes to the metadata store only if it drops a ledger" {
	import_old_log
	oldest=$(bk-read -c 1 -o %l log)
	[ "$(bk-ledger truncate -n --older 30d log)" = "$oldest" ]
	[ "$(clock_writes)" -eq 0 ]
	bk-ledger set -y --keep-time 30d log
	run -0 bk-ledger compact -n
	[ "${lines[0]}" = "log"$'\t'"$oldest" ]
	prints_nothing bk-ledger truncate -y --older 45d log
	[ "$(clock_writes)" -eq 2 ]
	[ "$(bk-ledger truncate -y --older 30d log)" = "$oldest" ]
	[ "$(clock_writes)" -eq 4 ]
}

# bats test_tags=store:zk
@test "a bookie continues the clock's history without a log that has a time limit" {
	start_hub h1 --shards 1
	hub-pub --keep 30d topic
	stop h1
	stop b1
	before=$(clock_writes)
	with_jump start_bookie b1
	has_read_clock() { [ "$(clock_writes)" -gt "$before" ]; }
	wait_until 60 has_read_clock
}

# with_jump COMMAND...: runs the command on a machine whose clock has just been
# set 40 days ahead.
with_jump() {
	LD_PRELOAD=$build/t/preload/clock_jump.so "$@"
}

# bats test_tags=store:local
@test "a jump of the machine's clock deletes no entry, and is reported" {
	bk-ledger create --keep-time 30d log
	bk-add -m 1 log
	bk-add -m 2 log
	run -0 with_jump bk-ledger compact
	[[ $output = *'clock of the metadata store has jumped ahead by 345'* ]]
	with_jump bk-add -m 3 log
	run -0 with_jump bk-ledger truncate -y --older 30d log
	[ "$(bk-read log)" = "$(seq 3)" ]
	# The correction cancels the jump.
	run -0 bk-ledger compact
	[[ $output != *jumped* ]]
	[ "$(bk-read log)" = "$(seq 3)" ]
}

# bats test_tags=store:local
@test "a bookie reports a jump that delays the expiry" {
	bk-ledger create --keep-time 30d log
	bk-add -m 1 log
	bk-add -m 2 log
	bk-ledger compact
	stop b1
	with_jump start_bookie b1
	wait_until 60 grep -q 'has jumped ahead by 345' b1.log
	[ "$(bk-read log)" = "$(seq 2)" ]
}

# bats test_tags=store:local
@test "entries still expire if the clock stays ahead" {
	bk-ledger create --keep-time 30d log
	bk-add -m 1 log
	bk-add -m 2 log
	with_jump bk-ledger set -y --keep-time 200ms log
	expires() { with_jump bk-ledger compact && prints_nothing bk-read log; }
	wait_until 60 expires
}

@test "hubs with wrong clocks date messages by the metadata store's clock" {
	for offset in -400d +400d; do
		with_clock $offset start_hub h1 --shards 1
		hub-pub --keep 30d topic
		with_clock +800d hub-pub -m message topic
		ms=$(hub-sub --peek -J topic | jq -s 'last.ts')
		days=$(((ms / 1000 - EPOCHSECONDS) / 86400))
		[ "$days" -eq 0 ]
		stop h1
	done
}

is_deleted() {
	bk-ledger list -o '%l\n' >ledgers || return
	[ "$(grep -cx "$1" ledgers)" -eq 0 ]
}

# bats test_tags=slow
@test "a fast hub keeps a slow hub's recent messages and drops expired ones" {
	# Hubs drop whole ledgers, so each topic gets a ledger of its own.
	for rule in recent:30d expired:1s; do
		with_clock -400d start_hub h1 --shards 1
		hub-pub --keep "${rule#*:}" "${rule%:*}"
		seq 3 | hub-pub "${rule%:*}"
		stop h1
	done
	expired=$(bk-ledger list -o '%l\n' | tail -n 1)
	with_clock +400d start_hub h1 --shards 1
	# This traffic causes a snapshot, after which old ledgers are reclaimed.
	seq -f %0999.0f 3000 | hub-pub --lossy filler
	wait_until 120 is_deleted "$expired"
	# A new hub cannot serve dropped messages from its cache.
	stop h1
	start_hub h1
	[ "$(timeout 60 hub-sub --peek recent)" = "$(seq 3)" ]
}

# bats test_tags=store:local,slow
@test "a hub that starts after a jump of the clock keeps recent messages" {
	for rule in recent:30d expired:1s; do
		start_hub h1 --shards 1
		hub-pub --keep "${rule#*:}" "${rule%:*}"
		seq 3 | hub-pub "${rule%:*}"
		stop h1
	done
	expired=$(bk-ledger list -o '%l\n' | tail -n 1)
	with_jump start_hub h1 --shards 1
	seq -f %0999.0f 3000 | hub-pub --lossy filler
	wait_until 120 is_deleted "$expired"
	stop h1
	start_hub h1
	[ "$(timeout 60 hub-sub --peek recent)" = "$(seq 3)" ]
}

# set_offset SECONDS: changes the clock of the programs that read the file "offset".
set_offset() {
	perl -e 'print pack "q", shift' -- "$1" 1<>offset
}

has_expired() {
	hub-sub --peek "$1" >peeked && [ ! -s peeked ]
}

# bats test_tags=store:local,slow
@test "messages keep their age if the clock was corrected under their hub" {
	export CLOCK_OFFSET_FILE=$dir/offset
	set_offset $((-40 * 86400))
	with_jump start_hub h1 --shards 1
	# The limit must leave enough time for the restart below on a busy machine.
	hub-pub --keep 20s topic
	hub-pub --keep 21s timer
	set_offset 0
	# The jump itself stops delaying retention once the limit has passed.
	hub-pub -m message timer
	wait_until 60 has_expired timer
	hub-pub -m message topic
	stop h1 KILL
	start_hub h1
	[ "$(hub-sub --peek topic)" = message ]
}

# bats test_tags=store:zk,slow
@test "messages keep their age if only ZooKeeper's clock was behind for a moment" {
	export CLOCK_OFFSET_FILE=$dir/offset
	set_offset 0
	stop b1
	ZK=127.0.0.1:$(free_port)
	write_zookeeper "$dir/zookeeper" "$ZK"
	with_jump start zookeeper run_zookeeper "$dir/zookeeper"
	wait_until 60 zookeeper_answers
	new_cluster
	start_bookie b2
	start_hub h1 --shards 1
	hub-pub --lossy -m message other
	stop h1
	set_offset $((-40 * 86400))
	start_hub h1
	hub-pub --keep 30d topic
	hub-pub -m message topic
	stop h1
	set_offset 0
	start_hub h1
	[ "$(hub-sub --peek topic)" = message ]
}

# pass HOURS RUNNING_HOURS: advances the wall clock and the uptime of own_machine.
pass() {
	perl -e 'print pack "qq", @ARGV' -- $((wall += $1 * 3600)) $((up += $2 * 3600)) 1<>offset
}

# own_machine: makes the bookie, bk-add and bk-ledger obey "pass".
own_machine() {
	stop b1
	wall=0 up=0
	pass 0 0
	export CLOCK_OFFSET_FILE=$dir/offset
	# The test runner must keep the true time.
	bk-add() { with_jump command bk-add "$@"; }
	bk-ledger() { with_jump command bk-ledger "$@"; }
	with_jump start_bookie b1 --gc-interval 1h
}

# bats test_tags=store:local
@test "--since finds the first message after a suspension or a pause of the hub" {
	own_machine
	with_jump start_hub h1 --shards 1
	hub-pub --keep 30d topic
	hub-pub -m 1 topic
	pass 8 8
	hub-pub -m 2 topic
	[ "$(with_jump hub-sub --peek --since '1 hour ago' topic)" = 2 ]
	pass 1000 0
	hub-pub -m 3 topic
	[ "$(with_jump hub-sub --peek --since '1 hour ago' topic)" = 3 ]
	bk-ledger compact
	[ "$(hub-sub --peek topic)" = "$(seq 3)" ]
}

held_logs() {
	bk-ledger status -J | jq '.collection.expiry_held_logs // 0'
}

# bats test_tags=store:local
@test "a machine that is paused each night expires entries by its running time" {
	own_machine
	bk-ledger create --keep-time 100h log
	bk-ledger create --keep-time 365d other
	bk-add -m 1 other
	for day in {1..20}; do
		bk-add -m "$day" log
		pass 24 8
		[ "$day" -ne 3 ] || [ "$(held_logs)" -eq 0 ]
	done
	compacts_to "$(seq 9 20)"
	run -0 bk-ledger status
	[[ $output = *'expiry is held back in 1 log(s)'*'(log is 67'* ]]
	pass 101 101
	[ "$(held_logs)" -eq 0 ]
	compacts_to ''
}

# bats test_tags=store:local
@test "entries that a wrong clock dated expire on time after its correction" {
	own_machine
	for error in 9000 -9000; do
		bk-ledger create --keep-time 7d log
		bk-add -m 1 log
		pass $((24 + error)) 24
		bk-add -m 2 log
		pass $((1 - error)) 1
		compacts_to "$(seq 2)"
		pass 166 166
		compacts_to 2
		pass 2 2
		compacts_to ''
		bk-ledger delete -y log
	done
}

# bats test_tags=store:local
@test "future dates that the clock's history lacks count from their discovery" {
	own_machine
	pass 9000 0
	bk-add -m 1 log
	bk-add -m 2 log
	pass -9000 0
	bk-ledger set --keep-time 7d log
	compacts_to "$(seq 2)"
	pass 167 167
	compacts_to "$(seq 2)"
	pass 2 2
	compacts_to ''
}

# bats test_tags=store:local
@test "messages expire by the running time after jumps in both directions" {
	own_machine
	for jump in -9000 20000; do
		with_jump start_hub h1 --shards 1
		hub-pub --keep 7d "topic$jump"
		hub-pub -m message "topic$jump"
		stop h1
		pass $((167 + jump)) 167
		with_jump start_hub h1
		[ "$(hub-sub --peek "topic$jump")" = message ]
		stop h1
		pass 2 2
		with_jump start_hub h1
		has_expired "topic$jump"
		bk-ledger status >"status$jump"
		stop h1
	done
	run -1 grep 'expiry of topics' status-9000
	grep -q 'do not count towards the expiry of topics' status20000
}

# bats test_tags=store:local
@test "a ledger that was open during a step back does not stop the expiry" {
	own_machine
	pass 9000 0
	bk-ledger create --keep-time 7d log
	has_entry() { [ "$(bk-read log)" = 1 ]; }
	{
		echo 1
		wait_until 60 has_entry
		bk-ledger compact >&2
		pass -8999 1
	} | bk-add log
	# The pipeline has not changed the variables of this shell.
	pass -8999 1
	bk-add -m 2 log
	pass 167 167
	bk-add -m 3 log
	compacts_to "$(seq 3)"
	pass 2 2
	compacts_to 3
}

# bats test_tags=store:local
@test "a slow writer's imported ledger expires no earlier one after a step back" {
	bk-add -m 1 old
	with_clock -50d bk-add -m 2 old
	bk-ledger export old >old.export
	with_jump bk-ledger create --keep-time 7d other
	with_jump bk-ledger compact
	bk-ledger compact
	bk-ledger import --keep-time 7d --age-limits keep log <old.export
	compacts_to "$(seq 2)"
}
