#!/usr/bin/env bats
# Hubs free the space of consumed messages on default settings.
# stores: local zk
# limit: 300 s
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/disks

# ledger_bytes: prints the total length of the closed ledgers.
ledger_bytes() {
	bk-ledger list -J | jq -s 'map(.length // 0) | add // 0'
}

holds_less_than() {
	[ "$(ledger_bytes)" -lt "$1" ]
}

# publish_rounds N: publishes N messages of 1000 bytes to each topic in the file
# "topics".
publish_rounds() {
	awk -v n="$1" '{ for (i = 1; i <= n; i++) printf "%s %01000d\n", $0, i }' \
	    topics | hub-pub -i '%t %s'
}

# backlog: starts a bookie, and a hub with the given options, which gets 2 MB of
# messages for the subscription x and one message for the subscription y.
backlog() {
	new_cluster
	one_copy
	start_bookie b1
	start_hub h1 "$@"
	seq -f t%g 4 >topics
	hub-sub -s x -c 0 --topics topics
	hub-sub -s y -c 0 other
	hub-pub -m kept other
	publish_rounds 500
}

consume() {
	timeout 60 hub-sub -s x --ack=write -c "$1" --topics topics >/dev/null
}

@test "bk-ledger compact makes the hubs free consumed messages at once" {
	backlog
	consume 2000
	bk-ledger compact
	stop h1
	holds_less_than 50000
	start_hub h1
	[ "$(timeout 60 hub-sub -s y -c 1 other)" = kept ]
}

@test "a hub frees consumed messages before an idle exit" {
	backlog
	consume 2000
	stop h1
	start_hub h1 --idle-exit 200ms
	await h1
	[ "$status" -eq 0 ]
	holds_less_than 50000
}

# bats test_tags=store:local,ci
@test "bk-ledger compact starts the local hub to free expired messages" {
	hub-pub --keep 1 t
	lines | head -n 2000 | hub-pub t
	local hub
	hub=$(hub-relay --list hubs | cut -f 3)
	kill "$hub"
	wait_until 60 has_ended "$hub"
	bk-ledger compact
	holds_less_than 50000
	run -0 --separate-stderr hub-sub --peek t
	[[ $output == 00002000* && ${#lines[@]} -eq 1 ]]
	[ -z "$(said)" ]
}

# bats test_tags=ci
@test "a hub frees the space of a read-only bookie while it writes to the other two" {
	new_cluster
	start_bookies 3
	start_hub h1 --shards 1 -E 3 -W 3 -A 2
	echo t >topics
	hub-sub -s x -c 0 t
	publish_rounds 500
	local old
	old=$(bk-ledger list -o '%l\n')
	bk-ledger bookie --read-only "127.0.0.1:${port[b3]}"
	consume 500
	bk-ledger compact
	is_deleted "$old"
	hub-pub -m later t
	stop h1 KILL
	start_hub h1 -E 3 -W 3 -A 2
	[ "$(timeout 60 hub-sub -s x --peek t)" = later ]
}

# orphan TERM: creates a ledger as the owner of shard 0 does in that term.
orphan() {
	bk-ledger create -E 1 -W 1 -A 1 --property bk.shard=0 --property "bk.term=$1"
}

is_deleted() {
	bk-ledger list -o '%l\n' >ledgers || return
	! grep -qx "$1" ledgers
}

# bats test_tags=ci
@test "the next owner of a shard deletes the ledgers that a killed hub left behind" {
	local left unknown
	backlog --shards 1
	left=$(orphan "1-$(hub-relay --list hubs | cut -f 4)")
	unknown=$(orphan 1-0123456789abcdef)
	stop h1 KILL
	start_hub h2
	bk-ledger compact
	wait_until 60 is_deleted "$left"
	run ! is_deleted "$unknown"
	consume 2000
}

fill_topics() {
	exec hub-pub -i '%t %s' -o '%s\n' < <(lines 2>/dev/null | awk '{ print "t" NR % 8 + 1, $0 }')
}

# Each shard has a single ledger, which cannot be deleted without a snapshot.
# bats test_tags=slow
@test "consuming frees a full disk although no shard has filled a ledger" {
	new_cluster
	small_disk 32m
	small_bookie
	one_copy
	start_hub h1
	seq -f t%g 8 >topics
	hub-sub -s x -c 0 --topics topics
	start pub fill_topics
	wait_until 120 grep -q 'too few writable bookies.*bk-ledger status' pub.log
	stop pub KILL
	start sub hub-sub -s x --topics topics
	wait_until 180 mode_is writable
	hub-pub -m again t1
	wait_until 60 grep -q again sub.out
	sed '$d' pub.out | sort >acked
	[ -s acked ]
	wait_until 60 has_received_all
}

has_received_all() {
	[ -z "$(sort sub.out | comm -13 - acked)" ]
}

is_gone() { prints_nothing hub-sub --peek "$1"; }

@test "a few expired messages of a quiet topic can no longer be read" {
	new_cluster
	one_copy
	start_bookie b1
	start_hub h1
	hub-pub --keep 100ms t
	seq 10 | hub-pub t
	wait_until 60 is_gone t
}

# bats test_tags=store:local,slow
@test "the local bookies start the hub when its messages expire" {
	local hub due=$XDG_STATE_HOME/bk/hub.due
	seq 3 >app.log
	start shipper bk-ship --plain -F app app.log
	hub-pub --keep 1d t
	hub-pub -m kept t
	hub=$(hub-relay --list hubs | cut -f 3)
	kill "$hub"
	wait_until 60 has_ended "$hub"
	hub-relay --idle-exit 1s
	hours=$((($(stat -c %Y "$due") - EPOCHSECONDS + 1800) / 3600))
	[ "$hours" -eq 24 ]
	: >"$XDG_STATE_HOME/bk/hub.log"
	touch "$due"
	wait_until 60 grep -q serving "$XDG_STATE_HOME/bk/hub.log"
}

# bats test_tags=store:local,slow
@test "the local hub is started again after jumps of the clock" {
	local hub due=$XDG_STATE_HOME/bk/hub.due
	seq 3 >app.log
	start shipper bk-ship --plain -F app app.log
	hub-pub --keep 1d t
	hub-pub -m kept t
	hub=$(hub-relay --list hubs | cut -f 3)
	kill "$hub"
	wait_until 60 has_ended "$hub"
	: >"$XDG_STATE_HOME/bk/hub.log"
	# This hub is 40 days ahead, and must still set the alarm for the message.
	LD_PRELOAD=$build/t/preload/clock_jump.so hub-relay --idle-exit 1s
	[ -e "$due" ]
	wait_until 60 grep -q serving "$XDG_STATE_HOME/bk/hub.log"
}
