#!/usr/bin/env bats
# hub-sub --shared with --in-order or --per-topic: the hubs limit the jobs of each topic.
# limit: 300 s
# files: in memory
# shellcheck disable=SC2016,SC2154

load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

# This command records its start, and then waits for the file "go.MESSAGE" or "go".
gated=(sh -c 'm=$(cat); echo "$m" >>ran
    until [ -e "go.$m" ] || [ -e go ] || [ ! -e ran ]; do sleep 0.05; done')

# is_idle_after N: N jobs have started, and the hub has assigned no other.
is_idle_after() {
	wait_until 60 has_lines "$1" ran
	[ "$(sub -s x --list -o '%i %e\n' t | grep -v ready | cut -d' ' -f1 | xargs)" = "$2" ]
}

limit_of() {
	sub --list -J | jq -r --arg topic "$1" 'select(.topic == $topic) | .per_topic'
}

# bats test_tags=ci
@test "--per-topic rejects options that contradict it" {
	run -64 hub-sub -s x --per-topic 2 t -- true
	run -64 hub-sub --per-topic 2 -c 0 t
	run -64 hub-sub -s x --shared --per-topic 2 --in-order t
	run -64 hub-sub -s x --shared --per-topic 10001 t
	run -64 hub-sub -s x --shared --per-topic 1 --lag t
}

@test "workers run each topic of a pattern in order, and a slow topic holds up no other" {
	local topic
	minimal_region
	sub -s x --shared --in-order -c 0 --match 'c.*'
	printf '%s\n' slow next | hub-pub c.slow
	for topic in a b c; do
		seq 15 | hub-pub c.$topic
	done
	local job='m=$(cat); echo "$m" >>"$HUB_TOPIC"
	    [ "$m" != slow ] || until [ -e go ] || [ ! -e c.slow ]; do sleep 0.05; done
	    [ "$m/$HUB_DELIVERY" != 5/1 ] || exit 75
	    echo "$m" >>"$HUB_TOPIC"'
	start a hub-sub -s x --shared --in-order -j 3 --match 'c.*' -- sh -c "$job"
	start b hub-sub -s x --shared -j 3 --match 'c.*' -- sh -c "$job"
	for topic in a b c; do
		wait_until 60 lag_is 0 c.$topic
		cmp c.$topic <({ seq 15; seq 15; echo 5; } | sort -n)
	done
	[ "$(cat c.slow)" = slow ]
	touch go
	wait_until 60 lag_is 0 c.slow
	[ "$(xargs <c.slow)" = 'slow slow next next' ]
}

@test "--per-topic runs only the oldest jobs, and -c 0 changes the limit of running workers" {
	minimal_region
	publish_backlog 9
	start a hub-sub -s x --shared --per-topic 2 -j 9 t -- "${gated[@]}"
	is_idle_after 2 '1 2'
	touch go.2
	is_idle_after 3 '1 3'
	run -75 sub -s x --shared --in-order --wait t -- true
	[[ $output = *'another limit of jobs per topic (2)'*'--per-topic 1 -c 0' ]]
	sub -s x --per-topic 3 -c 0 t
	is_idle_after 4 '1 3 4'
	# The worker's reconnect must not bring its own limit back.
	stop h1
	start_hub h1
	touch go.1
	is_idle_after 5 '3 4 5'
	[ "$(limit_of t)" = 3 ]
	sub -s x --per-topic 0 -c 0 t
	is_idle_after 9 '3 4 5 6 7 8 9'
	touch go
	wait_until 60 lag_is 0
	ran_is "$(seq -s, 9)"
}

@test "a worker cannot change a pattern's limit, or impose one on running workers" {
	minimal_region
	publish_backlog 1 c.old
	start a hub-sub -s x --shared --match 'c.*'
	wait_until 60 lag_is 0 c.old
	run -75 sub -s x --shared --in-order --match 'c.*'
	[[ $output = *'another limit of jobs per topic (none)'* ]]
	run -75 sub -s x --shared --in-order c.old
	stop a
	sub -s x --shared --in-order --drain --match 'c.*'
	[ "$(limit_of c.old)" = 1 ]
	run -75 sub -s x --shared --per-topic 2 --match 'c.*'
	start a hub-sub -s x --shared --per-topic 2 --force --match 'c.*'
	hub-pub -m 2 c.old
	wait_until 60 test -s a.out
	sub -s x --attach --per-topic 4 -c 0 --match 'c.*'
	hub-pub -m 3 c.new
	wait_until 60 has_lines 2 a.out
	[ "$(limit_of 'c.*') $(limit_of c.old) $(limit_of c.new)" = '4 4 4' ]
}

# bats test_tags=ci
@test "a topic's own limit survives the start of a pattern's workers" {
	minimal_region
	sub -s x -c 0 --match 'c.*'
	printf 'c.%s m\n' 1 2 3 | hub-pub -i '%t %s'
	sub -s x --per-topic 5 -c 0 c.1
	sub -s x --shared --per-topic 3 --drain --match 'c.*'
	sub -s x --per-topic 1 -c 0 c.2
	printf 'c.%s m\n' 1 2 3 | hub-pub -i '%t %s'
	[ "$(sub -s x --shared --per-topic 3 --drain --match 'c.*' | wc -l)" = 3 ]
	[ "$(limit_of c.1) $(limit_of c.2) $(limit_of c.3)" = '5 1 3' ]
	# Another pattern's limit is not the topic's own.
	run -75 sub -s x --shared --in-order --drain --match 'c.3*'
}

# bats test_tags=quick
@test "a pattern's worker that one topic refuses changes no limit" {
	local mode
	minimal_region
	sub -s x -c 0 --match 'c.*'
	printf 'c.%s m\n' {1..20} | hub-pub -i '%t %s'
	start a hub-sub -s x --shared c.1
	wait_until 60 test -s a.out
	for mode in --attach --shared --wait; do
		run -75 sub -s x $mode --shared --in-order --drain --match 'c.*'
		sub --list -J >listed
		prints_nothing jq -r 'select(.per_topic) | .topic' listed
	done
}

@test "a worker that one operand refuses leaves no limit in the others" {
	local refusing wait
	minimal_region
	for refusing in free p.1 limited shared sole q.1; do sub -s x -c 0 "$refusing"; done
	sub -s x --per-topic 2 -c 0 limited
	sub -s x --per-topic 2 -c 0 --match 'l.*'
	start a hub-sub -s x --shared shared
	start b hub-sub -s x sole q.1
	printf '%s m\n' shared sole q.1 | hub-pub -i '%t %s'
	wait_until 60 has_lines 1 a.out
	wait_until 60 has_lines 2 b.out
	for refusing in limited shared sole --match=l.* --match=sh* --match=q.*; do
		for wait in --drain --wait; do
			[[ $wait = --drain || $refusing != @(sole|*q.*) ]] || continue
			run -75 sub -s x --shared --in-order $wait --match 'p.*' "$refusing" free new
			[[ $output = *'another limit'* || $output = *'in use by another'* ]]
			[ "$(sub --list -J | jq -r 'select(.per_topic) | .topic' | sort | xargs)" = \
			    'l.* limited' ]
		done
	done
	run -75 sub -s x --shared --in-order --drain --match 'q.*'
	[ "$(limit_of q.1)" = null ]
	start c hub-sub -s x --shared --in-order --wait --match 'q.*' --match 'p.*' sole free
	hub-pub -m m free
	wait_until 60 test -s c.out
	[ "$(limit_of p.1) $(limit_of free)" = '1 1' ]
}

@test "a retry in a topic with a limit goes to the idle worker in which it has failed" {
	minimal_region
	sub -s x --shared --in-order -c 0 --match 'c.*'
	local job='m=$(cat); echo "$m" >>ran
	    [ "$m" != long ] || until [ -e go ] || [ ! -e ran ]; do sleep 0.05; done
	    [ "$m" != flaky ] || [ "$HUB_DELIVERY" -gt 6 ]'
	local options=(-s x --shared --retry-delay 10ms --match 'c.*')
	start a hub-sub "${options[@]}" -- sh -c "$job"
	# Quick jobs make a worker ask for further jobs in advance.
	seq 30 | hub-pub c.1
	hub-pub -m long c.1
	wait_until 60 has_lines 31 ran
	start b hub-sub "${options[@]}" -- sh -c "$job"
	printf '%s\n' flaky next | hub-pub c.2
	# If each retry waited for the busy worker, they would take more than three minutes.
	wait_until 60 grep -qx next ran
	touch go
}

@test "a pattern's worker sets a first limit only if no worker is running" {
	minimal_region
	publish_backlog 1 c.1
	start a hub-sub -s x --shared c.1
	wait_until 60 lag_is 0 c.1
	run -75 sub -s x --shared --in-order --drain --match 'c.*'
	[[ $output = *'another limit of jobs per topic (none)'* ]]
	[ "$(limit_of c.1)" = null ]
	stop a

	# A sole consumer is not a worker, so a worker can wait to replace it.
	start a hub-sub -s x --match 'c.*'
	hub-pub -m 2 c.1
	wait_until 60 lag_is 0 c.1
	start b hub-sub -s x --shared --in-order --wait --match 'c.*'
	run -75 sub -s x --shared --in-order --match 'c.*'
	[[ $output = *'in use by another process'* ]]
	[ "$(limit_of c.1)" = null ]
	stop a
	hub-pub -m 3 c.1
	wait_until 60 test -s b.out
	[ "$(limit_of 'c.*') $(limit_of c.1)" = '1 1' ]
}

@test "a retry keeps its place, and a skip or a dead letter frees it" {
	minimal_region
	publish_backlog 4
	start a hub-sub -s x --shared --in-order -j 4 --retry-delay 1h --dead-letter dead t -- \
	    "${record[@]}" 'case $m in 1) exit 1 ;; 2) exit 65 ;; esac'
	states_are() { [ "$(sub -s x --list -o '%e\n' t | xargs)" = "$1" ]; }
	wait_until 60 states_are 'retry ready ready ready'
	sub -s x --skip 1 t
	wait_until 60 lag_is 0
	[ "$(paste -sd, ran)" = '1 1,2 1,3 1,4 1' ]
	[ "$(dead_letters)" = 2 ]
}

@test "a library worker sets the limit, and is refused with another" {
	minimal_region
	publish_backlog 3
	run -0 env PYTHONPATH="$top/lib/api/python" LD_LIBRARY_PATH="$build/lib" \
	    timeout 60 python3 -B -c '
import bk, contextlib
c = bk.connect()
with c.work("t", "x", window=3, per_topic=1) as worker:
    for number in b"1", b"2", b"3":
        job = worker.take(30)
        assert job.data == number
        with contextlib.suppress(bk.AgainError):
            raise SystemExit(f"job {worker.take(0.1).id} is early")
        job.finish()
try:
    c.work("t", "x", per_topic=2)
except bk.BusyError as error:
    print(error)'
	[[ $output = *'another limit of jobs per topic (1)'* ]]
}
