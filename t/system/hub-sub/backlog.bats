#!/usr/bin/env bats
# hub-sub with a backlog: batched deliveries, and memory that does not grow with
# the number of waiting messages.
# stores: local
# limit: 300 s
# bats file_tags=slow
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/hubs

TOPICS=600

one_hub() {
	new_cluster
	printf 'ensemble 1\nwrite-quorum 1\nack-quorum 1\n' >config
	export BK_CONFIG=$PWD/config
	start_bookies 1
	start_hub h1 --memory 1M
}

# Publishes one message of 64 KiB to each topic, about 39 MB in all.
wide_backlog() {
	one_hub
	subscribe
	awk 'BEGIN { s = "x"; while (length(s) < 65536) s = s s } { print $0, s }' \
	    topics | hub-pub -i '%t %s'
}

# Succeeds once all topics are subscribed and the hub has stopped delivering.
has_stalled() {
	local before=${delivered:-0}
	[ "$(metric h1 subscribers)" -eq $TOPICS ] || return
	delivered=$(metric h1 delivered)
	[ "$delivered" -gt 0 ] && [ "$delivered" -eq "$before" ]
}

# check_bounded: the stalled subscriber x got only a part of the backlog, and
# finishes it once the file "go" exists.
check_bounded() {
	wait_until 60 has_stalled
	[ "$delivered" -lt 200 ] || fail "hub-sub accepted $delivered messages"
	touch go
	await x
	[ "$status" -eq 0 ]
	has_no_lag x
	[ "$(metric h1 delivered)" -eq $TOPICS ]
}

# Succeeds once 45 topics have each failed at least three times.
is_retrying() {
	[ -e tried ] && [ "$(sort tried | uniq -c | awk '$1 >= 3' | wc -l)" -ge 45 ]
}

await_go() {
	until [ -e go ]; do sleep 0.05; done
}

read_late() {
	set -o pipefail
	hub-sub -s x -c $TOPICS --topics topics -o '%t %s\n' |
	    { await_go && cut -d ' ' -f 1 >got; }
}

@test "a full pipe stops the deliveries of all topics" {
	wide_backlog
	start x read_late
	check_bounded
	sort got | cmp - <(sort topics)
}

@test "a slow command stops the deliveries of all topics" {
	wide_backlog
	start x hub-sub -s x -c $TOPICS --topics topics -- \
	    sh -c 'until [ -e go ]; do sleep 0.05; done'
	check_bounded
}

@test "a backlog of mixed sizes arrives whole in every acknowledgement mode" {
	local mode
	one_hub
	perl -e 'print "$_ ", "x" x ($_ % 5000 ? $_ % 200 : 1000000), "\n"
	    for 1 .. 30000' >input
	for mode in read write none sync; do
		hub-sub -s $mode -c 0 t
	done
	hub-pub t input
	for mode in read write none; do
		hub-sub -s $mode --ack=$mode -c 30000 t | cmp - input
	done
	hub-sub -s sync -c 12345 t >output
	hub-sub -s sync -c 17655 t >>output
	cmp output input
	for mode in read write sync; do
		[ "$(hub-sub -s $mode --lag t)" -eq 0 ]
	done
	[ "$(hub-sub -s none --lag t)" -eq 30000 ]
}

@test "messages left in an enlarged pipe are delivered to the next consumer" {
	one_hub
	perl -e 'printf "%099d\n", $_ for 1 .. 400000' >input
	hub-sub -s x -c 0 t
	hub-pub t input
	has_left() { [ "$(hub-sub -s x --lag t)" = "$1" ]; }
	# After the single line, each read counts at once.
	hub-sub -s x t | {
		head -c 100 >output && wait_until 60 has_left 399999 &&
		    head -c 29999900 >>output && wait_until 60 has_left 100000
	} || [ $? = 141 ]
	hub-sub -s x -c 100000 t >>output
	cmp output input
}

# Every fourth new message succeeds, so that hub-sub suspects no outage.
@test "failing commands stop the deliveries once their messages fill 48 MiB" {
	TOPICS=120
	one_hub
	subscribe
	perl -lpe '$_ .= " " . "x" x 1000000' topics | hub-pub -i '%t %s'
	# shellcheck disable=SC2016
	start x hub-sub -q -s x -c $TOPICS --topics topics -- sh -c '
	    echo "$HUB_TOPIC" >>tried
	    if [ "$HUB_DELIVERY" = 1 ] && [ $(($(sort -u tried | wc -l) % 4)) = 0 ]; then
		echo >>succeeded
	    elif [ ! -e go ]; then
		exit 75
	    fi'
	wait_until 60 is_retrying
	[ $(($(metric h1 delivered) - $(wc -l <succeeded))) -lt 70 ]
	touch go
	await x
	[ "$status" -eq 0 ]
	has_no_lag x
}
