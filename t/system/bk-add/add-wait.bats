#!/usr/bin/env bats
# bk-add --wait waits for the log's writer and through outages, and stores each
# line once.
# stores: local zk
# limit: 300 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/disks

cluster() {
	new_cluster
	start_bookies 2
	mkdir -p "$XDG_CONFIG_HOME/bk"
	printf 'ensemble 2\nwrite-quorum 2\n' >"$XDG_CONFIG_HOME/bk/config"
}

from_pipe() {
	exec "$@" <pipe 7>&-
}

# start_writer ARG...: starts bk-add on a pipe that descriptor 7 keeps open, and
# waits until it has stored the line "1".
start_writer() {
	mkfifo pipe
	exec 7<>pipe
	start w from_pipe bk-add -T "$@" log
	echo 1 >&7
	wait_until 60 test -s w.out
}

# says NAME TEXT: waits until the process has logged the text.
says() {
	wait_until 120 grep -q "$2" "$1.log"
}

# finishes_with N: ends the writer's input and checks that the lines 1 to N were
# reported and stored once each.
finishes_with() {
	exec 7>&-
	await w
	[ "$status" -eq 0 ]
	seq "$1" | cmp - w.out
	timeout 60 bk-read -f log | grep -v other | cmp - w.out
}

@test "simultaneous writers with --wait are all stored" {
	cluster
	for i in {1..10}; do
		start "w$i" bk-add --wait -m "$i" log
	done
	for i in {1..10}; do
		await "w$i"
		[ "$status" -eq 0 ]
	done
	bk-read log | sort -n | cmp - <(seq 10)
}

@test "--wait reports the current writer once, and continues when it ends or dies" {
	cluster
	start_writer
	start second bk-add --wait -m 2 log 7>&-
	says second "log: waiting: locked by another writer: process ${pid[w]}"
	stop w KILL
	await second
	[ "$status" -eq 0 ]
	[ "$(without_slow_bookies <second.log | wc -l)" -eq 2 ]
	grep -q 'log: continuing after a wait of' second.log
	bk-read log | cmp - <(seq 2)
}

# bats test_tags=ci
@test "a time limit or a signal ends the wait, and --unacked gets the input" {
	cluster
	start_writer
	seq 5 >input
	run -75 bk-add --wait=200ms --unacked rest log input
	cmp input rest
	start second bk-add --wait --unacked rest2 log input
	says second waiting
	stop second
	[ "$status" -eq 75 ]
	cmp input rest2
	finishes_with 1
}

# bats test_tags=store:zk
@test "a short time limit also shortens the attempt to connect" {
	start_zookeeper
	new_cluster
	kill -STOP "$ZK_PID"
	# Without --wait, the attempt takes 10 seconds or more.
	run timeout -s KILL 9 bk-add --wait=1s -m 1 log
	kill -CONT "$ZK_PID"
	[ "$status" -eq 69 ]
}

@test "--wait waits for bookies at the start" {
	cluster
	stop b2
	run -69 bk-add --wait=100ms -m 0 log
	start w bk-add --wait -m 1 log
	says w 'waiting: not enough bookies'
	start_bookie b2 7>&-
	await w
	[ "$status" -eq 0 ]
	[ "$(bk-read log)" = 1 ]
}

# bats test_tags=ci
@test "--wait waits for bookies at a rollover" {
	cluster
	start_writer --wait --roll-size 1
	stop b2
	seq 2 5 >&7
	says w 'waiting: '
	start_bookie b2 7>&-
	finishes_with 5
}

# bats test_tags=slow
@test "entries in flight during an outage are stored once, or saved after SIGTERM" {
	cluster
	# Two writers share the outage, because it must last 10 seconds.
	mkfifo input
	exec 8<>input
	start second bk-add -T --wait --unacked rest other input 8>&-
	echo 1 >&8
	wait_until 60 test -s second.out
	start_writer --wait --window 100 8>&-
	# The first bookie stores these entries, so the recovery keeps them.
	stop b2 KILL
	seq 2 1000 >&7
	seq 2 9 >&8
	exec 8>&-
	says w 'log: waiting: the servers have not confirmed the last entries'
	says second 'other: waiting: '
	stop second
	[ "$status" -eq 75 ]
	cat second.out rest | cmp - <(seq 9)
	start_bookie b2 7>&-
	finishes_with 1000
	[ "$(grep -c 'log: waiting: ' w.log)" -eq 1 ]
}

@test "retention keeps the start of a --raw stream that --wait continued" {
	cluster
	start_writer --wait --raw
	bk-ledger close "$(bk-ledger list -o %l log)"
	seq 2 9 >&7
	exec 7>&-
	await w
	[ "$(bk-ledger list log | wc -l)" -gt 1 ]
	run -0 --separate-stderr bk-ledger truncate -y --size 1B --count 1 log
	[ -z "$output" ]
	bk-read --raw log | cmp - <(seq 9)
}

# bats test_tags=store:local,slow
@test "--wait continues when a full disk has space again" {
	new_cluster
	small_disk 48m
	small_bookie
	one_copy
	start_writer --wait
	fill_disk
	wait_until 60 mode_is read-only
	seq 2 5000 >&7
	says w "failed at entry [0-9]* (read-only; run 'bk-ledger status')"
	says w 'waiting: '
	rm "$disk/fill"
	finishes_with 5000
}

# bats test_tags=ci
@test "--wait continues after its ledger is closed by another client" {
	cluster
	start_writer --wait
	bk-ledger close "$(bk-ledger list -o '%l\n' log)"
	seq 2 9 >&7
	finishes_with 9
}

@test "--wait does not wait after --fence or for a permanent error" {
	cluster
	start_writer --wait
	bk-add --fence -m other log
	echo 2 >&7
	await w
	[ "$status" -eq 77 ]
	bk-ledger keygen key
	bk-add --seal key -m 1 secret
	run -77 bk-add --wait -m 2 secret
	run -64 bk-add --wait -m 2 7
	run -64 bk-add --wait=soon -m 2 log
}

# has_no_lock: ZooKeeper has no writer lock in the cluster of this test.
has_no_lock() {
	ask_zookeeper dump >sessions || return
	grep -q 'Sessions with Ephemerals' sessions || return
	! grep -q "${BK_CLUSTER##*/}.*/holder" sessions
}

# bats test_tags=store:zk,slow
@test "after its session expires, a writer continues behind the log's next writer" {
	cluster
	start_writer --wait
	suspend_process w
	seq 2 9 >&7
	wait_until 60 has_no_lock
	bk-add -m other log
	kill -CONT "${pid[w]}"
	finishes_with 9
}

# bats test_tags=store:zk,slow
@test "a log that is deleted during an outage is not created again" {
	cluster
	start_writer --wait
	suspend_process w
	wait_until 60 has_no_lock
	bk-ledger delete -y log
	echo 2 >&7
	exec 7>&-
	kill -CONT "${pid[w]}"
	await w
	[ "$status" -eq 66 ]
	run -66 bk-read log
}

# bats test_tags=store:zk,slow
@test "--wait waits for ZooKeeper at the start and at a rollover" {
	start_zookeeper
	cluster
	start_writer --wait --roll-size 2
	kill -KILL "$ZK_PID"
	seq 2 9 >&7
	start second bk-add --wait -m other log 7>&-
	says w 'log: waiting: '
	says second waiting
	restart_zookeeper 7>&-
	finishes_with 9
	await second
	[ "$status" -eq 0 ]
	[ "$(bk-read log | grep -c other)" -eq 1 ]
}

# bats test_tags=store:zk,slow
@test "--wait closes the log after ZooKeeper is back" {
	start_zookeeper
	cluster
	start_writer --wait
	kill -KILL "$ZK_PID"
	exec 7>&-
	says w 'log: waiting: '
	restart_zookeeper
	finishes_with 1
}
