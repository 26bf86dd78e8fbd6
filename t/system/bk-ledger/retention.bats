#!/usr/bin/env bats
# Retention of named logs whose rollover the user has not configured.
# stores: local zk
# files: in memory

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 1
}

# kilobytes N: prints N numbered lines of 1 KiB.
kilobytes() { seq -f %01023.0f "$1"; }

count_ledgers() { bk-ledger list log | wc -l; }

has_ledgers() { [ "$(count_ledgers)" -eq "$1" ]; }

log_is() { [ "$(bk-read log)" = "$1" ]; }

# start_writer [OPTION...]: starts a bk-add that reads from descriptor 7.
start_writer() {
	mkfifo lines
	start writer sh -c 'exec "$@" <lines' sh bk-add "$@" log
	exec 7>lines
}

# send: passes standard input to the writer, and waits until it can be read.
send() {
	tee sent >&7
	wait_until 60 ends_with "$(tail -n 1 sent)"
}

ends_with() { [ "$(bk-read -n 1 log)" = "$1" ]; }

finish_writer() {
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
}

@test "--keep-size alone bounds a log that one writer fills" {
	bk-ledger create --keep-size 1M log
	kilobytes 5000 | bk-add log
	bk-ledger compact
	bk-read log >kept
	n=$(wc -l <kept)
	((n >= 1024 && n < 2048))
	kilobytes 5000 | tail -n "$n" | cmp - kept
	[ "$(bk-ledger list | wc -l)" -eq "$(count_ledgers)" ]
}

# bats test_tags=memcheck
@test "a running writer applies a new --keep-size" {
	start_writer
	kilobytes 200 | send
	has_ledgers 1
	bk-ledger set -y --keep-size 100k log
	wait_until 60 has_ledgers 2
	kilobytes 500 | tr 0 x | send
	finish_writer
	bk-ledger compact
	run -1 grep -q 0 <(bk-read log)
	[ "$(bk-read log | wc -l)" -ge 100 ]
}

@test "the last entries of an idle writer expire under --keep-time" {
	start_writer
	seq 10 | send
	bk-ledger set -y --keep-time 1s log
	wait_until 60 log_is ''
	has_ledgers 1
	bk-ledger set --keep-time 0 log
	echo 11 | send
	finish_writer
}

# has_started N: the log has had N ledgers, including the deleted ones.
has_started() {
	bk-ledger show -J log | jq -e ".first + (.ledgers | length) == $1"
}

truncates_everything() {
	bk-ledger truncate -y --older 1s log && log_is ''
}

# warns OPTION VALUE: a dry run of truncate succeeds, and names the open ledger.
warns() {
	run -0 --separate-stderr bk-ledger truncate -n "$1" "$2" log
	[[ $stderr = *"log: cannot meet $1, because ledger $open is still open"* ]]
}

is_silent() {
	run -0 bk-ledger truncate -y "$@" log
	[ -z "$output" ]
}

@test "truncate warns if the open ledger keeps it from meeting the request" {
	start_writer
	wait_until 60 has_ledgers 1
	open=$(bk-ledger list -o %l log)
	is_silent --older 1ms --size 0
	kilobytes 20 | send
	warns --older 1ms
	warns --size 10k
	warns --count 0
	warns --before "$open:5"
	is_silent --older 1h --size 20k --count 1 --before "$open:0"
	has_started 1
	run -0 bk-ledger truncate -y --size 10k log
	[[ $output = *"cannot meet --size"* ]]
	wait_until 60 has_started 2
	finish_writer
	bk-add -m closed log
	run -0 --separate-stderr bk-ledger truncate -y --older 1h --size 6B log
	[ -z "$stderr" ]
}

keeps_expired_ledger() {
	bk-ledger truncate "$@" log 2>&1 | grep 'log: cannot meet --older, .*last ledger.*--keep-time'
}

@test "truncate warns about a closed last ledger that exceeds a limit" {
	start_writer
	kilobytes 20 | send
	bk-ledger close "$(bk-ledger list -o %l log)"
	wait_until 60 keeps_expired_ledger -y --older 1ms
	bk-add --fence -m finished log
	run -0 bk-ledger truncate -y --older 1ms --size 7B log
	[[ $output = *"log: cannot meet --size, because the last ledger"* ]]
	is_silent --older 1h --size 8B
	wait_until 60 keeps_expired_ledger -y --older 1ms
	keeps_expired_ledger -n --older 1ms
	is_silent -q --older 1ms
	log_is finished
	bk-ledger set -y --keep-time 1ms log
	bk-ledger compact
	log_is ''
	is_silent --older 1ms
}

@test "repeated truncation alone bounds the log of a running writer" {
	start_writer
	for round in 1 2 3; do
		kilobytes 20 | tr 0 "$round" | send
		bk-ledger truncate -y --size 10k log
		wait_until 60 has_started $((round + 1))
	done
	log_is "$(kilobytes 20 | tr 0 3)"
	is_silent --count 1
	echo last | send
	wait_until 60 truncates_everything
	has_started 5
	finish_writer
}

@test "truncate --size counts the open ledger after an automatic rollover" {
	bk-ledger create --keep-size 1M log
	start_writer
	kilobytes 103 | send
	wait_until 60 has_ledgers 2
	kilobytes 50 | send
	is_silent --size 60k
	bk-ledger truncate -y --size 40k log
	log_is "$(kilobytes 50)"
	finish_writer
}

@test "count limits do not count automatic rollovers" {
	bk-ledger create --keep-size 1M log
	bk-add -m first log
	kilobytes 300 | bk-add log
	bk-add -m last log
	[ "$(count_ledgers)" -gt 3 ]
	is_silent --count 3
	bk-ledger set -y --keep-count 2 log
	bk-ledger compact
	log_is "$(kilobytes 300; echo last)"
}

@test "retention never cuts the start off a byte stream" {
	head -c 6M /dev/urandom >stream
	bk-ledger create --keep-size 100k log
	for options in --raw '--whole --split'; do
		# shellcheck disable=SC2086
		bk-add $options log stream
		bk-ledger compact
		bk-ledger truncate -y --size 0 --older 1ms log
		bk-read --raw log | cmp - stream
	done
}

@test "limits that are set later do not cut the start off a byte stream" {
	start_writer --raw
	seq 10 | tee stream >&7
	wait_until 60 log_is "$(seq 10)"
	bk-ledger set -y --keep-size 1k --keep-time 1s --roll-size 1k log
	bk-ledger truncate -y --size 0 --older 1ms log
	kilobytes 2000 | tee -a stream >&7
	finish_writer
	bk-read --raw log | cmp - stream
}

@test "readers and -o %l work across automatic rollovers of an encrypted log" {
	bk-ledger keygen key
	bk-ledger create --keep-size 1M log
	start follower bk-read -F -c 500 --seal key log
	kilobytes 500 | bk-add --seal key -o '%l:%e\n' log >acked
	[ "$(count_ledgers)" -gt 1 ]
	bk-read --seal key -o '%l:%e\n' log | cmp - acked
	bk-read --seal key --range 99:399 log | cmp - <(kilobytes 400 | tail -n +100)
	await follower
	kilobytes 500 | cmp - follower.out
	run -77 bk-add -m plain log
}
