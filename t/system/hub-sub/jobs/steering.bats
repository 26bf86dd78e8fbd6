#!/usr/bin/env bats
# hub-sub --list, --run-now, --skip and --requeue, and seeks among finished jobs.
# stores: local
# limit: 300 s
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

# jobs_are TEXT: the id, state, tries and exit status of each job.
jobs_are() {
	[ "$(sub -s x --list -o '%i %e %d %x{json}\n' t | paste -sd,)" = "$1" ]
}

# ids_are TEXT [SUBSCRIBER TOPIC]
ids_are() {
	[ "$(sub -s "${2:-x}" --list "${3:-t}" | cut -f 1 | xargs)" = "$1" ]
}

# reject_all [OPTION...]: makes dead letters of all waiting jobs.
reject_all() {
	sub -q -s x --drain --dead-letter dead "$@" t -- sh -c 'exit 65'
}

# steers_failed_jobs OPTION...: of three jobs, 1 and 2 fail and wait for an hour.
steers_failed_jobs() {
	minimal_region
	publish_backlog 3
	start w hub-sub -s x --retry-delay 1h "$@" t -- "${record[@]}" '[ $m = 3 ] || [ -e fixed ] || exit 3'
	wait_until 60 jobs_are '1 retry 1 3,2 retry 1 3'
	sub -s x --list -J -c 1 t | jq -e --arg w "$(uname -n):${pid[w]}" '.id == 1 and .worker == $w and
	    .tries == 1 and .exit_status == 3 and .age_ms >= 0 and .next_try.wait_ms > 3000000'
	sub -s x --run-now 2 t
	wait_until 60 jobs_are '1 retry 1 3,2 retry 2 3'
	sub -s x --peek -J t | jq -es 'map(.tries, .delivery) == [1, 2, 2, 3]'
	touch fixed
	sub -s x --skip 1 t
	sub -s x --run-now all t
	wait_until 60 lag_is 0
	stop w
	ran_is '1 1,2 1,2 2,2 3,3 1'
}

# bats test_tags=ci
@test "an operator lists, runs and skips the failed jobs of a worker" {
	steers_failed_jobs --shared
}

@test "an operator lists, runs and skips the failed jobs of a single consumer" {
	steers_failed_jobs -j 2
}

@test "skipping frees a consumer that keeps order, also of a job that it has received" {
	minimal_region
	publish_backlog 5
	start w hub-sub -s x --drain --retry-delay 1h t -- "${record[@]}" '[ $m != 1 ]'
	wait_until 60 jobs_are '1 retry 1 1,2 assigned 0 null,3 ready 0 null,4 ready 0 null,5 ready 0 null'
	sub -s x --skip 4,2 t
	sub -s x --skip 1 t
	await w
	[ "$status" = 0 ]
	ran_is '1 1,3 1,5 1'
}

@test "a consumer learns of the commands that it has missed while disconnected" {
	minimal_region
	publish_backlog 3
	start w hub-sub -s x -j 3 --drain --retry-delay 1h t -- "${record[@]}" '[ -e fixed ]'
	wait_until 60 jobs_are '1 retry 1 1,2 retry 1 1,3 retry 1 1'
	suspend_process w
	stop h1
	start_hub h1
	touch fixed
	sub -s x --skip 1,3 t
	sub -s x --run-now 2 t
	kill -CONT "${pid[w]}"
	await w
	ran_is '1 1,2 1,2 2,3 1'
}

@test "a job that is skipped during its try does not become a dead letter" {
	minimal_region
	publish_backlog 1
	start w hub-sub -s x --shared -j 2 --drain --dead-letter dead t -- "${record[@]}" \
	    "[ \$m = 1 ] || exit 0; $await_go; exit 65"
	wait_until 60 jobs_are '1 running 0 null'
	sub -s x --skip 1-9 t
	# The next job follows the notice of the skip on the same connection.
	hub-pub -m 2 t
	wait_until 60 has_lines 2 ran
	touch go
	await w
	prints_nothing sub --peek dead
}

@test "jobs far into a backlog stay skipped after a crash, and do not fill a bound" {
	minimal_region
	publish_backlog 70000
	sub -s x --skip '2 69990-69998' --skip 69995,70000 t
	stop h1 KILL
	start_hub h1
	lag_is 69989
	{ echo 1; seq 3 69989; echo 69999; } >expected
	sub -s x --list -o '%s\n' t | cmp - expected
	sub -s x --peek t | cmp - expected
	sub -s x --ack=none -c 69989 t | cmp - expected
	sub -ys x --bound 2 -c 0 t
	[ "$(sub -s x --drain t | xargs)" = '69989 69999' ]
}

@test "wrong ids and options are errors, and --skip all needs confirmation" {
	minimal_region
	publish_backlog 4
	local bad
	for bad in '' x 0 3-2 -1 1- 1.5 99999999999999999999; do
		run -64 sub -s x --skip "$bad" t
	done
	for bad in '--skip 1 2' '--skip all' '-y --skip all --where a=b' '--skip 1 --run-now 2' \
	    '--list --peek' '--skip 1 --match u'; do
		# shellcheck disable=SC2086
		run -64 sub -s x $bad t
	done
	run -64 sub --skip 1 t
	run -66 sub -s y --list t
	run -66 sub --requeue all t
	run -65 sub -s x --requeue 1 t
	ids_are '1 2 3 4'
	run -66 sub -s x --skip 4,5,7-9 t
	[[ $output = *'no unfinished job has the id 5,7-9' ]]
	run -66 sub -s x --run-now 4 t
	publish_backlog 1 u
	[ "$(sub -s x --list --match '*' | cut -f 1,2 | xargs)" = 't 1 t 2 t 3 u 1' ]
	run -0 sub -s x -y --skip all t u
	[[ $output = *'unfinished jobs: 4'* ]]
	prints_nothing sub -s x --list t u
}

# bats test_tags=ci
@test "a requeued job goes only to the subscription that failed it, with fresh tries" {
	minimal_region
	hub-pub --keep 1d t
	sub -s x -c 0 t
	sub -s other -c 0 t
	seq 3 | hub-pub -H k=v t
	reject_all
	start live hub-sub --seek start -c 4 t
	sub --requeue 2 dead
	[ "$(dead_letters)" = 1,3 ]
	[ "$(sub -s other --lag t)" = 3 ]
	stop h1 KILL
	start_hub h1
	[ "$(sub -s x --peek -o '%i %h %s\n' t)" = '4 k=v 2' ]
	[ "$(sub --peek t | xargs)" = '1 2 3' ]
	prints_nothing sub --peek --from 4 t
	ids_are '1 2 3' other
	hub-pub -m 5 t
	sub -s x --drain t -- "${record[@]}" :
	ran_is '2 1,5 1'
	[ "$(sub -s other --drain t | xargs)" = '1 2 3 5' ]
	[ "$(sub -s new --seek start --drain t | xargs)" = '1 2 3 5' ]
	await live
	[ "$(xargs <live.out)" = '1 2 3 5' ]
}

@test "repeating an interrupted --requeue adds no second job" {
	minimal_region
	hub-pub --keep 1d dead
	publish_backlog 3
	reject_all
	sub --requeue 1-2 dead
	# This is the state after a kill between storing the jobs and finishing the letters.
	sub -s dead-letter --seek start -c 0 dead
	run -0 sub --requeue all dead
	[[ $output = *'got no second job: 2' ]]
	[ "$(sub -s x --peek t | xargs)" = '1 2 3' ]
	prints_nothing sub -s dead-letter --list dead
}

@test "a letter stays if its subscription is gone or its key is missing" {
	minimal_region
	bk-ledger keygen key
	sub -s x -c 0 t
	printf 'a\nb\n' | hub-pub --seal key t
	reject_all --seal key
	run -77 sub --requeue 1 dead
	sub --seal key --requeue 1 dead
	[ "$(sub -s x --seal key --drain t)" = a ]
	sub -s x -y --unsubscribe t
	run -66 sub --seal key --requeue all dead
	ids_are 2 dead-letter dead
}

@test "a letter that was published again returns to the subscription that failed it last" {
	minimal_region
	publish_backlog 1
	reject_all
	sub -s y -c 0 t
	sub -s dead-letter --drain -J dead | hub-pub -J t
	reject_all -s y
	sub --requeue all dead
	ids_are 3 y
	ids_are 2 x
}

@test "only a backward seek repeats finished jobs" {
	minimal_region
	hub-pub --keep 1d t
	publish_backlog 4
	start w hub-sub -s x --shared --retry-delay 1h t -- "${record[@]}" '[ $m != 2 ]'
	wait_until 60 jobs_are '2 retry 1 1'
	stop w
	sub -s x --seek +0 -c 0 t
	jobs_are '2 ready 1 1'
	sub -s x --seek 2 -c 0 t
	sub -s x -n 3 -c 0 t
	ids_are 2
	sub -s x --seek 1 -c 0 t
	ids_are '1 2 3 4'
}

@test "--list without -s shows the subscriptions and the other topics" {
	prints_nothing sub --list
	minimal_region
	publish_backlog 2
	hub-pub --keep 1d $'u\t'
	[ "$(sub --list | cut -f 1-3)" = $'t\tx\t2\nu\\t\t-\t-' ]
	sub --list -J | jq -es 'map(.topic, .subscriber) == ["t", "x", "u\t", null]'
	[ "$(sub --list t)" = "$(hub-relay --list subscriptions)" ]
	[ "$(sub --list --match 't*' -o '%t %n %l\n')" = 't x 2' ]
	run -66 sub --list missing
}

@test "--requeue leaves the letters for which a bound has no space" {
	minimal_region
	publish_backlog 3
	reject_all
	sub -s x --bound 2 -c 0 t
	hub-pub -m waiting t
	run -75 sub --requeue all dead
	[[ $output = *'has reached its --bound of 2'* ]]
	[ "$(sub -s x --drain t | xargs)" = 'waiting 1' ]
	sub --requeue all dead
	[ "$(sub -s x --drain t | xargs)" = '2 3' ]
}

@test "a pattern passes over the topics of others, but hides no mistyped subscriber" {
	minimal_region
	publish_backlog 1
	sub -s other -c 0 a u
	sub -s x --run-now all --match '*'
	[ "$(sub -s x --list --match '*' -c 1 -o %t 2>&1)" = t ]
	prints_nothing sub -s x --list --match 'none*'
	run -66 sub -s typo --list --match '*'
	run -66 sub -s typo --skip all -y --match '*'
	run -66 sub -s x --list --match '*' u
}
