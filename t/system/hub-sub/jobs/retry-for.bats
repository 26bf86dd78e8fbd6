#!/usr/bin/env bats
# The times of retries outlast consumers and hubs: --retry-for and --retry-delay.
# files: in memory

# shellcheck disable=SC2016,SC2154 # the commands expand their own variables
load ../../../lib/shell/common
load ../../../lib/shell/damage
load ../../../lib/shell/days
load ../../../lib/shell/subs
load ../../../lib/shell/jobs

retry_for=(--dead-letter dead --retry-for)

# fail_once OPTION...: the next job, which is retried for three days, fails one try.
fail_once() {
	run -1 sub -s x --once "${retry_for[@]}" 3d "$@" t -- false
}

restart_hub() {
	stop h1 "$1"
	with_own_clock start_hub h1
}

jobs_are() { [ "$(sub -s x --list -o '%i %e %d\n' t | paste -sd,)" = "$1" ]; }

@test "--retry-for needs a time, jobs and --dead-letter, and excludes --max-tries" {
	local time
	for time in '' 0 -1s soon; do
		run -64 hub-sub "${retry_for[@]}" "$time" t -- true
		[[ $output == *'option --retry-for'* ]]
	done
	run -64 hub-sub --retry-for 1h t
	[[ $output == *'--retry-for needs a command'* ]]
	run -64 hub-sub --retry-for 1h t -- true
	[[ $output == *'--retry-for needs --dead-letter'* ]]
	run -64 hub-sub "${retry_for[@]}" 1h --max-tries 3 t -- true
	[[ $output == *'cannot be combined'* ]]
	run -64 hub-sub --retry-delay soon t -- true
	[[ $output == *'option --retry-delay'* ]]
}

# bats test_tags=ci
@test "the time counts from the first try, across restarts, and again after --requeue" {
	with_own_clock one_shard
	publish_backlog 1
	# A try that cannot start leaves the job in the backlog.
	printf '#!/missing\n' >broken
	chmod +x broken
	run ! sub -s x --once "${retry_for[@]}" 3d t -- ./broken
	pass_days 10
	fail_once
	fail_once --shared
	restart_hub KILL
	pass_days 12
	fail_once
	restart_hub TERM
	lag_is 1
	pass_days 14
	fail_once --shared
	[ "$(dead_letters)" = 1 ]
	sub --requeue all dead
	fail_once
	fail_once
	lag_is 1
	# A job never expires while it waits.
	pass_days 20
	[ "$(sub -s x --drain "${retry_for[@]}" 3d t -- cat)" = 1 ]
	prints_nothing sub -s dead-letter --peek dead
}

@test "a jump of the clock shortens no job's time" {
	with_own_clock one_shard
	publish_backlog 1
	fail_once
	hub-pub --lossy --at "$(date -Is -d '2 days')" -qm dated u
	set_clock 10 0
	wait_until 60 prints_nothing hub-pub --list u
	fail_once
	restart_hub KILL
	fail_once
	stop h1
	set_clock 20 0
	with_own_clock start_hub h1
	fail_once
	with_own_clock fail_once
	lag_is 1
	stop h1
	set_clock 24 4
	with_own_clock start_hub h1
	fail_once
	[ "$(dead_letters)" = 1 ]
}

@test "the first failure makes no dead letter, but exit status 65 does" {
	one_shard
	local mode
	for mode in '-s x' '-s x -j 3' '-s x --shared' '-n 3'; do
		: >ran
		sub -s x -c 0 t
		printf '%s\n' 1 65 75 | hub-pub t
		# shellcheck disable=SC2086 # several options
		sub $mode -c 3 "${retry_for[@]}" 1ms t -- "${record[@]}" 'sleep 0.01; exit $m'
		ran_is '1 1,1 2,65 1,75 1,75 2'
		[ "$(sub -s dead-letter --drain dead | sort | xargs)" = '1 65 75' ]
	done
}

# shellcheck disable=SC2094 # the file is a FIFO
@test "the time in a reader's pipe does not count" {
	with_own_clock one_shard
	publish_backlog 1
	mkfifo acks
	start a sh -c 'exec hub-sub "$@" 5<>acks' sh -s x --shared --ack=fd:5 "${retry_for[@]}" 3d t
	wait_until 60 jobs_are '1 running 0'
	pass_days 10
	echo 'retry 1' >acks
	wait_until 60 jobs_are '1 running 1'
	echo 'retry=1h 1' >acks
	wait_until 60 jobs_are '1 retry 2'
	pass_days 14
	sub -s x --run-now 1 t
	wait_until 60 jobs_are '1 running 2'
	echo 'retry 1' >acks
	wait_until 60 lag_is 0
	[ "$(dead_letters)" = 1 ]
}

@test "a job that kills its consumer becomes a dead letter, and its neighbours do not" {
	one_shard
	local mode
	for mode in --attach --shared; do
		publish_backlog 3
		for _ in {1..10}; do
			! sub -s x $mode --wait -j 3 --drain "${retry_for[@]}" 1ms t -- \
			    "${record[@]}" '[ $m != 2 ] || kill -KILL $PPID; sleep 0.2' || break
		done
		lag_is 0
		[ "$(sub -s dead-letter --drain -J dead |
		    jq -r '.payload + " " + .headers["dead-reason"]')" = '2 its consumer died' ]
	done
}

@test "a job that has killed its consumer lets others pass, and is tried after its time" {
	with_own_clock one_shard
	publish_backlog 1
	local consumer=(sub -s x --wait --retry-delay 1h "${retry_for[@]}" 3d t)
	fail_once
	run -137 "${consumer[@]}" -- sh -c 'kill -KILL $PPID'
	hub-pub -m other t
	[ "$("${consumer[@]}" -j 2 -c 1 -- cat)" = other ]
	jobs_are '1 retry 2'
	pass_days 10
	sub -s x --run-now 1 t
	[ "$("${consumer[@]}" --drain -- cat)" = 1 ]
}

@test "a circling dead letter rests once when its time is over" {
	one_shard
	sub -s x -c 0 a b c t
	hub-pub -m job a
	local move
	for move in a:b b:c c:t; do
		sub -s x --drain --dead-letter "${move#*:}" "${move%:*}" -- sh -c 'exit 65'
	done
	run -0 sub -s x --shared --drain "${retry_for[@]}" 1ms t -- \
	    "${record[@]}" 'sleep 0.01; false'
	[[ $output == *'result unknown'* ]]
	ran_is 'job 1,job 2'
	# The job came back from the hub, and was moved without a third try.
	[ "$(dead_letters)" = job ]
}

# Each job is the time before its publication, which precedes its first try.
@test "under random kills, every failing job becomes a dead letter, and none early" {
	one_shard
	local modes=(--attach --shared) signals=(KILL TERM) options
	RANDOM=${SEED:-1}
	sub -s x -c 0 t
	options=(-s x --wait -j 3 --retry-delay '50ms,300ms' "${retry_for[@]}" 4s t)
	for _ in {1..6}; do
		date +%s%3N | tee -a published | hub-pub t
		start a hub-sub "${modes[RANDOM % 2]}" "${options[@]}" -- "${record[@]}" false
		wait_until 60 grep -qs "^$(tail -n 1 published) 2" ran
		if ((RANDOM % 2)); then
			stop h1 "${signals[RANDOM % 2]}"
			start_hub h1
		fi
		stop a "${signals[RANDOM % 2]}"
	done
	sub --drain "${options[@]}" -- false
	sub -s dead-letter --peek -o '%s %T\n' dead >letters
	cut -d ' ' -f 1 letters | sort -u | cmp - published
	# The clocks of two hubs can differ by the rounding to milliseconds.
	prints_nothing awk '$2 - $1 < 4000 - 5' letters
}

# bats test_tags=ci
@test "an explicit --retry-delay outlasts the consumer and the hub" {
	one_shard
	local mode id=0
	for mode in -j1 -j2 --once; do
		: >ran
		publish_backlog 1
		start a hub-sub -s x $mode --retry-delay 1h t -- "${record[@]}" false
		wait_until 60 jobs_are "$((++id)) retry 1"
		stop a
		stop h1
		start_hub h1
		sub -s x $mode --idle-exit 200ms --retry-delay 1h t -- "${record[@]}" false
		jobs_are "$id retry 1"
		sub -s x --run-now $id t
		sub -s x --drain t -- "${record[@]}" :
		ran_is '1 1,1 2'
	done
}

# If the job waited, it would take ten seconds for each try.
@test "a delay that a job chose does not wait for a busy worker" {
	one_shard
	publish_backlog 1
	start a hub-sub -s x --shared t -- "${record[@]}" "$await_go"
	wait_until 60 has_lines 1 ran
	hub-pub -m poll t
	sub -s x --shared -c 1 t -- sh -c '
	    echo $((HUB_DELIVERY % 2))ms >&$HUB_RETRY_FD; [ $HUB_DELIVERY = 40 ] || exit 75'
	touch go
}
