#!/usr/bin/env bats
# hub-sub --priority and libbk's setting: workers take urgent jobs first.
# limit: 200 s
# files: in memory
# sanitizers
# shellcheck disable=SC2016,SC2154

load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

# This command records its topic. The message "wait" then waits for the file "go".
job=(sh -c 'echo "$HUB_TOPIC" >>ran; [ "$(cat)" != wait ] || { '"$await_go"'; }')

# runs_are TEXT: TEXT has the length and the topic of each run of jobs in the file "ran".
runs_are() {
	[ "$(uniq -c ran | xargs)" = "$1" ] || fail "$(uniq -c ran | xargs)"
}

@test "--priority rejects options that give it no order" {
	run -64 hub-sub -s x --priority a b -- true
	[[ $output = *'--priority needs --shared'* ]]
	run -64 hub-sub -s x --shared --priority a --match 'b*' -- true
	[[ $output = *'give the topics as operands'* ]]
	run -64 hub-sub -s x --shared --priority --topics /dev/null a
	run -64 hub-sub -s x --shared --priority --lag a b
	run -64 hub-sub -s x --shared --priority --list a b
	run -64 hub-sub -s x --shared --priority a b a
	[[ $output = *'a: the topic is listed twice'* ]]
	run -64 hub-sub -s x --shared --priority t{0..100}
	[[ $output = *'t100: at most 100 topics'* ]]
}

@test "the manual's example runs no bulk job before the urgent ones" {
	local topic
	minimal_region
	for topic in bulk normal urgent; do
		sub -s mailer -c 0 $topic
		seq 10 | hub-pub $topic
	done
	printf '#!/bin/sh\necho "$HUB_TOPIC" >>ran\n' >send
	chmod +x send
	start w bash -c "exec $(sed -n 's/^\.Dl \(.*--priority.*\)/\1/p' "$top/man/hub-sub.1")"
	wait_until 60 has_lines 30 ran
	runs_are '10 urgent 10 normal 10 bulk'
}

# bats test_tags=quick
@test "bulk jobs in memory wait while the hub reads urgent ones from its log" {
	minimal_region
	publish_backlog 300 bulk
	sub -s x -c 0 urgent
	yes "$(printf '%030000d' 0)" | head -n 300 | hub-pub urgent
	sub -s x --shared --priority --ack=write --drain -o '%t\n' urgent bulk >ran
	runs_are '300 urgent 300 bulk'
}

@test "an urgent job follows the running ones, and does not interrupt them" {
	minimal_region
	sub -s x -c 0 urgent bulk
	printf '%s\n' wait wait 3 4 | hub-pub bulk
	start w hub-sub -s x --shared --priority -j 2 urgent bulk -- "${job[@]}"
	wait_until 60 has_lines 2 ran
	printf '%s\n' wait wait | hub-pub urgent
	runs_are '2 bulk'
	sub -s x --shared -c 1 --ack=write bulk
	touch go
	wait_until 60 lag_is 0 bulk
	wait_until 60 lag_is 0 urgent
	# The last two jobs run at the same time.
	[ "$(sed -n 3p ran)" = urgent ]
	[ "$(sort ran | uniq -c | xargs)" = '3 bulk 2 urgent' ]
}

@test "a paused topic, a full limit and a waiting retry block no other topic" {
	minimal_region
	publish_backlog 3 paused
	publish_backlog 3 bulk
	sub -s x --pause paused
	sub -s x -c 0 --per-topic 1 limited
	printf '%s\n' wait 2 | hub-pub limited
	publish_backlog 1 failing
	start w hub-sub -s x --shared --priority -j 2 --retry-delay 1h,1h paused limited failing bulk \
	    -- sh -c '"$@" && [ "$HUB_TOPIC" != failing ]' sh "${job[@]}"
	wait_until 60 lag_is 0 bulk
	[ "$(sort ran | uniq -c | xargs)" = '3 bulk 1 failing 1 limited' ]
	touch go
}

# bats test_tags=quick
@test "a topic that keeps its order comes first although each of its jobs awaits a sync" {
	minimal_region
	sub -s x -c 0 --per-topic 1 urgent bulk
	seq 10 | hub-pub bulk
	seq 10 | hub-pub urgent
	sub -s x --shared --priority --drain urgent bulk -- "${job[@]}"
	runs_are '10 urgent 10 bulk'
}

@test "jobs that fail again and again do not starve a less urgent topic" {
	minimal_region
	publish_backlog 30 urgent
	publish_backlog 3 bulk
	start w hub-sub -s x --shared --priority --retry-delay 1ms,1ms urgent bulk \
	    -- sh -c '[ "$HUB_TOPIC" = bulk ]'
	wait_until 120 lag_is 0 bulk
}

@test "prefetched bulk jobs go back to the hub together with urgent ones" {
	minimal_region
	publish_backlog 3 bulk
	sub -s x -c 0 urgent
	printf '%s\n' 0.3 0.4 0 | hub-pub urgent
	sub -s x --shared --priority --window 3 --drain urgent bulk \
	    -- sh -c 'echo "$HUB_TOPIC" >>ran; [ "$HUB_TOPIC" = bulk ] || sleep "$(cat)"'
	runs_are '3 urgent 3 bulk'
}

# The hubs' random ids decide how many of the 16 shards each one gets.
both_own_shards() {
	hub-relay -J --list hubs | jq -es 'map(.shards) | length == 2 and min > 0 and add == 16'
}

@test "a worker keeps the order of topics on two hubs" {
	local topics=(t{1..8}) topic options
	minimal_region
	start_hub h2
	wait_until 60 both_own_shards
	for options in -j1 '-j1 --window 5'; do
		for topic in "${topics[@]}"; do
			publish_backlog 10 "$topic"
		done
		rm -f ran
		# shellcheck disable=SC2086
		sub -s x --shared --priority --drain $options "${topics[@]}" -- "${job[@]}"
		runs_are "$(printf '10 %s\n' "${topics[@]}" | xargs)"
	done
}

@test "bk and bk.aio take urgent jobs first, and refuse a list that makes no sense" {
	minimal_region
	PYTHONPATH=$top/lib/api/python LD_LIBRARY_PATH=$build/lib \
	    timeout 120 python3 -B "$top/t/system/libbk/bindings/urgent_jobs.py"
}
