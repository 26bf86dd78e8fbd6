#!/usr/bin/env bats
# Bookies apply retention limits to logs that have no writer, including the last
# ledger.
# stores: local zk
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookie b1 --gc-interval 100ms
}

log_is() { [ "$(bk-read "${@:2}" log)" = "$1" ]; }

# expires [OPTION...]: sets a short limit, waits until the log is empty and its
# ledgers are deleted, and removes the limit. The options are for bk-read.
expires() {
	bk-ledger set -y --keep-time 200ms log
	wait_until 60 log_is '' "$@"
	wait_until 60 has_one_ledger
	bk-ledger set --keep-time 0 log
}

has_one_ledger() { [ "$(bk-ledger list | wc -l)" -eq 1 ]; }

@test "a finished log expires, and a reader's cursor misses nothing" {
	seq 3 | bk-add log
	seq 4 6 | bk-add log
	log_is "$(seq 6)" --cursor cursor
	bk-read -c 5 --cursor behind log
	cp cursor absent
	cp cursor polled
	expires
	prints_nothing bk-read --cursor polled log
	bk-add -m 7 log
	run -0 bk-read --cursor cursor log
	[ "$output" = 7 ]
	# This removes the empty ledger that has replaced the expired ones.
	bk-ledger truncate -y --count 1 log
	run -1 bk-read --cursor behind log
	for cursor in absent polled; do
		run -0 bk-read --cursor $cursor log
		[ "$output" = 7 ]
	done
}

@test "the positions of all files survive, with the password and encryption" {
	bk-ledger keygen key
	(umask 077 && echo secret >password)
	options=(--seal key --password-file password)
	seq 100 >a
	seq 201 300 >b
	bk-ship --plain "${options[@]}" log a
	bk-ship --plain "${options[@]}" log b
	expires --seal key
	run -77 bk-add --password-file password -m plain log
	run -77 bk-add --seal key -m guessed log
	echo 101 >>a
	echo 301 >>b
	mv b b.1
	echo 302 >b
	bk-ship --plain "${options[@]}" log a
	bk-ship --plain "${options[@]}" log b
	log_is $'101\n301\n302' --seal key
}

@test "the open ledger of a killed shipper expires, and the shipper resumes" {
	seq 100 >app.log
	start shipper bk-ship --plain -F log app.log
	wait_until 60 log_is "$(seq 100)"
	stop shipper KILL
	expires
	echo 101 >>app.log
	bk-ship --plain log app.log
	log_is 101
}

@test "a writer that has its lock keeps its open ledger" {
	mkfifo lines
	start writer sh -c 'exec bk-add --raw log <lines'
	exec 7>lines
	echo first >&7
	wait_until 60 log_is first
	bk-ledger set -y --keep-time 1ms log
	# Once a later log has expired, a pass has seen the first one.
	bk-add -m marker other
	bk-ledger set -y --keep-time 1ms other
	wait_until 60 prints_nothing bk-read other
	log_is first
	bk-ledger set --keep-time 0 log
	echo second >&7
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
	log_is $'first\nsecond' --raw
}

@test "size and count limits apply without a writer, and keep the last ledger" {
	for i in 1 2 3; do bk-add -m "$i" log; done
	bk-ledger set -y --keep-count 2 --keep-time 1d log
	wait_until 60 log_is $'2\n3'
	bk-ledger set -y --keep-size 1B log
	wait_until 60 log_is 3
}

# bats test_tags=slow
@test "short runs of a shipper race with expiry, and store each line once" {
	start_bookie b2 --gc-interval 10ms
	bk-ledger create --keep-time 1ms log
	for i in {1..40}; do
		echo "$i" >>app.log
		[ "$(bk-ship -n log app.log | grep ^bytes)" = "bytes $((${#i} + 1))" ]
		prints_nothing bk-ship --plain log app.log
	done
	wait_until 60 log_is ''
	wait_until 60 has_one_ledger
}

compacts_to_nothing() { bk-ledger compact && log_is ''; }

# bats test_tags=store:zk,slow
@test "a suspended shipper is fenced only after its entries expire, and resumes" {
	local name
	seq 3 >app.log
	for name in log kept; do
		start "$name" bk-ship --plain -F "$name" app.log
	done
	wait_until 60 log_is "$(seq 3)"
	[ "$(bk-read --wait -f -c 3 kept)" = "$(seq 3)" ]
	kill -STOP "${pid[kept]}" "${pid[log]}"
	bk-ledger set -y --keep-time 1s log
	bk-ledger set --keep-time 1d kept
	wait_until 120 compacts_to_nothing
	bk-ledger compact
	bk-ledger list kept | grep -q OPEN
	bk-ledger set --keep-time 0 log
	kill -CONT "${pid[kept]}" "${pid[log]}"
	echo 4 >>app.log
	wait_until 120 log_is 4
}
