#!/usr/bin/env bats
# hub-sub acknowledges no message whose command has not succeeded, and does not try a
# message again that another consumer has taken.
# bats file_tags=slow
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

@test "a message stays unacknowledged if its command has disappeared" {
	minimal_region
	publish_backlog 2
	printf '#!/bin/sh\nrm job\n' >job
	chmod +x job
	run -66 sub -s x --drain t -- ./job
	[[ $output = *'./job: No such file'* ]]
	lag_is 1
}

@test "without a dead-letter topic, a rejected message is tried again" {
	minimal_region
	publish_backlog 1
	sub -s x --drain --retry-delay 1ms t -- \
	    sh -c 'echo $HUB_DELIVERY >>ran; [ $HUB_DELIVERY -gt 1 ] || exit 65'
	[ "$(xargs <ran)" = '1 2' ]
	lag_is 0
}

@test "a dead letter with too many properties keeps its origin, and counts the rest" {
	minimal_region
	sub -s x -c 0 t
	hub-pub -H "big=$(printf %065480d 0)" -H dead-topic=first -m order t
	sub -s x --drain --dead-letter dead t -- sh -c 'exit 65'
	[[ $(sub -s dead-letter --peek -o '%h' dead) = \
	    'dead-topic=first,dead-id=1,dead-subscriber=x,dead-reason=exit status 65,dead-restore='+([0-9])',dead-lost-headers=1' ]]
}

has_published() {
	kill -USR1 "${pid[h1]}"
	grep -q "\"published\":$1," h1.log
}

# The right to publish is withdrawn while the dead letter waits for the bookie.
@test "a message stays unacknowledged if the hub refuses its dead letter" {
	local hub=(start_hub h1 --key-file key --peers-file peers)
	minimal_region
	stop h1
	bk-bookied --keygen key
	printf '127.0.0.1:%s plain\n' "${port[b1]}" >peers
	echo '* plain subscribe=* publish=*' >>peers
	"${hub[@]}"
	sub -s dead-letter -c 0 dead
	publish_backlog 1
	start a hub-sub -s x --wait --dead-letter dead t -- "${record[@]}" "$await_go; exit 65"
	wait_until 60 has_lines 1 ran
	suspend_process b1
	touch go
	wait_until 60 has_published 2
	stop h1 KILL
	kill -CONT "${pid[b1]}"
	sed -i 's/publish=.*/publish=t/' peers
	"${hub[@]}"
	wait_until 60 grep 'dead: permission denied: .* right .publish.; message 1 .* stays unacknowledged' a.log
	lag_is 1
}

@test "dead letters that exceed the window of a publisher are all stored" {
	minimal_region
	sub -s x -c 0 t
	seq -f %01000000.0f 18 | hub-pub t
	start a hub-sub -s x -j 18 -c 18 --dead-letter dead t -- \
	    sh -c "cat >/dev/null; echo >>ran; $await_go; echo >>ended; exit 65"
	wait_until 60 has_lines 18 ran
	suspend_process h1
	touch go
	wait_until 60 has_lines 18 ended
	kill -CONT "${pid[h1]}"
	await a
	[ "$status" -eq 0 ]
	[ "$(sub -s dead-letter --peek dead | sed 's/^0*//' | sort -nu)" = "$(seq 18)" ]
	lag_is 0
}

@test "a failing message is given up once another consumer has acknowledged it" {
	minimal_region
	publish_backlog 1
	start a hub-sub -s x --wait --retry-delay 1ms,1ms t -- \
	    sh -c 'm=$(cat); echo $m >>ran; [ $m != 1 ]'
	wait_until 60 test -s ran
	stop h1
	suspend_process a
	start_hub h1
	[ "$(sub -s x --force -c 1 t)" = 1 ]
	kill -CONT "${pid[a]}"
	wait_until 60 grep -q 'message 1: skipped' a.log
	hub-pub -m 2 t
	wait_until 60 lag_is 0
	[ "$(tail -n 1 ran)" = 2 ]
}

@test "a worker does not retry a job that it has lost while the job ran" {
	minimal_region
	publish_backlog 1
	start a hub-sub -s x --shared --wait -j 2 t -- sh -c 'm=$(cat); echo $m >>ran
	    [ $m = 1 ] || exit 0
	    until [ -e go ] || [ ! -e ran ]; do sleep 0.05; done; exit 1'
	wait_until 60 test -s ran
	suspend_process a
	stop h1 KILL
	start_hub h1
	[ "$(sub -s x --shared --force -c 1 t)" = 1 ]
	kill -CONT "${pid[a]}"
	hub-pub -m 2 t
	wait_until 60 grep -qx 2 ran
	touch go
	wait_until 60 grep -q 'message 1: skipped' a.log
	wait_until 60 lag_is 0
	[ "$(xargs <ran)" = '1 2' ]
}

@test "a worker finishes its job after the subscription was removed" {
	minimal_region
	publish_backlog 1
	start a hub-sub -s x --shared t -- "${record[@]}" "$await_go; touch finished"
	wait_until 60 has_lines 1 ran
	sub -s x -y --force --unsubscribe t
	wait_until 60 test -s a.log
	touch go
	await a
	[ "$status" -ne 0 ]
	[ "$status" -lt 128 ]
	[ -e finished ]
	prints_nothing hub-relay --list subscriptions
}
