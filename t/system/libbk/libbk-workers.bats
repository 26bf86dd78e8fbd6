#!/usr/bin/env bats
# The workers of libbk, alone and together with those of hub-sub.
# sanitizers
# shellcheck disable=SC2016 # inner shells
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/scenario
load ../../lib/shell/subs
load ../../lib/shell/jobs

# serve NAME TOPIC THREADS SETTING...: starts a worker that prints and obeys its jobs.
serve() {
	STALL=$1.stall start "$1" libbk_worker serve "$2" "$3" "$(printf '%s\n' "${@:4}")"
}

stop_cleanly() {
	stop "$1"
	[ "$status" -eq 0 ] || fail "$(tail -n 1 "$1.out")"
}

# queue JOB...: creates the subscription, and publishes the jobs.
queue() {
	sub -s x -c 0 t
	printf '%s\n' "$@" | hub-pub -H colour=red t
}

reasons() {
	sub -s dead-letter --peek -J dead | jq -r '.headers["dead-reason"]'
}

# bats test_tags=ci
@test "failures count as tries, and handing back or closing does not" {
	one_shard
	queue one
	start_scenario w libbk_worker answers
	await_step w postponed
	is_postponed() { [ "$(sub -s x --list -o %x t)" = 75 ]; }
	wait_until 60 is_postponed
	sub -s x --run-now 1 t
	finish_scenario w
	lag_is 0
}

@test "bad settings, a sole consumer, a takeover and a deletion are reported" {
	one_shard
	libbk_worker refusals
}

@test "a dead letter equals that of hub-sub, and --requeue gives it back" {
	one_shard
	sub -s y -c 0 t
	queue job
	touch outage
	serve w t 1 'max-tries 2' 'retry-delay 1ms' 'dead-letter dead'
	wait_until 60 lag_is 0
	sub -s y --shared --drain --max-tries 1 --dead-letter theirs t -- false
	diff <(sub -s dead-letter --peek -o '%h %s\n' dead) \
	    <(sub -s dead-letter --peek -o '%h %s\n' theirs | sed 's/=y/=x/')
	[ "$(sub -s dead-letter --list -o %s dead)" = job ]
	rm outage
	sub --requeue all dead
	wait_until 60 has_lines 3 w.out
	stop_cleanly w
	[ "$(paste -sd, w.out)" = 'job 1,job 2,job 1' ]
	lag_is 0
}

@test "retry-for gives up a failing job after its time, and one that kills its worker" {
	one_shard
	queue fail flaky
	local began=$((${EPOCHREALTIME/[.,]/} / 1000))
	serve w t 1 'retry-for 1s' 'dead-letter dead'
	wait_until 60 lag_is 0
	stop_cleanly w
	[ "$(sub -s dead-letter --peek -o %T dead)" -ge $((began + 995)) ]
	queue crash
	is_over() { has_ended "${pid[w]}" || lag_is 0; }
	# A crash counts only if the hub has learned of the try, so the number of runs varies.
	for _ in {1..10}; do
		serve w t 1 'retry-for 1ms' 'dead-letter dead'
		wait_until 60 is_over
		stop w KILL
		if lag_is 0; then break; fi
	done
	[ "$(dead_letters)" = crash,fail ]
}

@test "a long reason is cut between two characters" {
	one_shard
	queue "reject$(printf %0199d 0)é"
	serve w t 1 'dead-letter dead'
	wait_until 60 lag_is 0
	[ "$(reasons)" = "$(printf %0199d 0)" ]
}

@test "the time limit ends the tries of a hung program" {
	one_shard
	queue 1
	start_scenario w libbk_worker overrun
	await_step w hung
	wait_until 60 lag_is 0
	finish_scenario w
	[ "$(reasons)" = 'timed out after 20ms' ]
}

# overdue ok|stale TOPIC DELAY: starts a worker, and waits until its job is overdue.
overdue() {
	has_timed_out() { [ "$(sub -s x --list -o %x t)" = 124 ]; }
	one_shard
	queue 1
	start_scenario w libbk_worker late "$@"
	await_step w running
	wait_until 60 has_timed_out
}

@test "a late finish ends a job that waits in the hub" {
	overdue ok t 1h
	finish_scenario w
	lag_is 0
}

@test "a late finish ends a job that another worker runs" {
	overdue ok t 1ms
	touch other.stall
	serve other t 1
	await_text other.log stalled
	finish_scenario w
	lag_is 0
	rm other.stall
}

@test "a command's last try makes no dead letter of a job that was finished late" {
	overdue ok t 1ms
	start a hub-sub -s x --shared --max-tries 2 --dead-letter dead t -- \
	    "${record[@]}" "$await_go; exit 1"
	wait_until 60 has_lines 1 ran
	finish_scenario w
	lag_is 0
	touch go
	hub-pub -m 2 t
	wait_until 60 grep -q moved a.log
	[ "$(dead_letters dead)" = 2 ]
}

@test "a late finish ends a job that is back in its worker, and other late answers are stale" {
	one_shard
	queue 1
	timeout 120 libbk_worker overtaken
	lag_is 0
}

@test "a late finish of a skipped job is stale" {
	overdue stale t 1h
	sub -s x --skip 1 t
	hub-pub -m 2 t
	finish_scenario w
	lag_is 1
}

@test "a late finish does not undo a seek that its worker has missed" {
	overdue stale t 1h
	suspend_process w
	stop h1
	start_hub h1
	sub -s x -c 0 --force --seek start t
	kill -CONT "${pid[w]}"
	finish_scenario w
	lag_is 1
}

@test "a late finish spares a topic that was deleted and created again" {
	overdue stale 't*' 1h
	hub-relay --delete -y t
	hub-pub -m new t
	finish_scenario w
	lag_is 1
}

@test "a worker names the hub's limit on bytes, but only while it waits there" {
	one_shard
	start_scenario w libbk_worker large
	await_step w full
	await_text w.log 'limit of 16 MiB'
	finish_scenario w
}

@test "untaken jobs go to another worker, and a stored window does not apply" {
	one_shard
	queue 0 1 2 3
	sub -s x -c 1 --window 1 t
	timeout 120 libbk_worker neglect
	lag_is 3
}

@test "a stored filter is reported, and a worker without answers closes in an outage" {
	one_shard
	sub -s x -c 0 --where colour=red t
	queue 1 2
	start_scenario w libbk_worker abandon
	await_step w holding
	await_text w.log 'discards messages .*colour=red'
	stop h1 KILL
	finish_scenario w
}

@test "closing fails if a retry cannot be stored" {
	one_shard
	queue 1
	start_scenario w libbk_worker unsaved
	await_step w holding
	stop h1 KILL
	finish_scenario w
}

@test "an outage of the jobs makes few dead letters, even with a large window" {
	one_shard
	queue {1..100}
	touch outage
	serve w t 1 'window 100' 'max-tries 1' 'dead-letter dead'
	await_text w.log 'slowing down'
	rm outage
	wait_until 120 lag_is 0
	stop_cleanly w
	# After the first eight, one job may fail every five seconds.
	[ "$(reasons | wc -l)" -le $((8 + SECONDS / 5)) ]
}

@test "a job that kills its workers becomes the only dead letter" {
	local deaths=0
	one_shard
	queue 1 crash 2
	is_settled() { has_ended "${pid[w]}" || lag_is 0; }
	until lag_is 0; do
		[ $((deaths++)) -le 10 ]
		serve w t 1 'window 4' 'max-tries 1' 'dead-letter dead'
		wait_until 120 is_settled
		stop w
	done
	[ "$(dead_letters)" = crash ]
	[ "$(reasons)" = 'its consumer died' ]
}

@test "a pattern gets old and new topics, but not its own dead letters" {
	one_shard
	sub -s other -c 0 a
	hub-pub -m old a
	serve w '*' 2 'seek start' 'window 4' 'dead-letter dead'
	await_text w.out old
	hub-pub -m reject b
	wait_until 60 lag_is 0 b
	wait_until 60 lag_is 0 dead
	stop_cleanly w
	[ "$(paste -sd, w.out)" = 'old 1,reject 1' ]
	[ "$(dead_letters)" = reject ]
}

@test "encrypted jobs need the key, and their dead letters are encrypted" {
	one_shard
	bk-ledger keygen key
	sub -s x -c 0 t
	hub-pub --seal key -m reject t
	run ! libbk_worker serve t 1 ''
	[[ $output = *"access denied': t: message 1: the data is encrypted"* ]]
	serve w t 1 'seal key' 'dead-letter dead'
	wait_until 60 lag_is 0
	run -77 sub -s dead-letter --peek dead
	[ "$(sub -s dead-letter --peek --seal key dead)" = reject ]
}

@test "a job stays if the worker's key may not publish its dead letter" {
	single_copy_cluster
	echo "127.0.0.1:* $(bk-bookied --keygen hub.key)" >client.peers
	printf '%s\n' "user $(bk-bookied --keygen user.key) subscribe" '* plain' >hub.peers
	start_hub h1 --shards 1 --key-file hub.key --peers-file hub.peers
	queue 1
	printf '%s\n' "key-file $dir/user.key" "peers-file $dir/client.peers" >user.conf
	BK_CONFIG=user.conf timeout 120 libbk_worker denied
	lag_is 1
}

@test "a worker keeps its job when another hub takes over" {
	one_shard
	queue 1
	start_scenario w libbk_worker hold ok
	await_step w holding
	start_hub h2
	stop h1
	hub-pub -m 2 t
	finish_scenario w
	lag_is 0
	[ "$(dead_letters)" = 1 ]
}

@test "a disconnected worker starts no try" {
	one_shard
	queue 1
	start_scenario w libbk_worker detached
	await_step w offered
	stop h1 KILL
	resume_scenario w
	await_step w withheld
	start_hub h1
	finish_scenario w
	lag_is 0
}

@test "a job that went to another worker during a disconnect is stale" {
	one_shard
	queue 1
	start_scenario w libbk_worker hold stale
	await_step w holding
	suspend_process w
	stop h1 KILL
	start_hub h1
	[ "$(sub -s x --shared -c 1 t)" = 1 ]
	kill -CONT "${pid[w]}"
	hub-pub -m 2 t
	finish_scenario w
	run -66 sub -s dead-letter --lag dead
}

@test "jobs that are taken together are answered separately" {
	one_shard
	queue 1 2 3
	timeout 120 libbk_worker batch >finished
	sub -s x --peek t | sort - finished | diff - <(seq 3)
	lag_is 2
}

@test "a job that an operator has skipped is stale" {
	one_shard
	queue 1
	start_scenario w libbk_worker hold stale
	await_step w holding
	sub -s x --skip 1 t
	hub-pub -m 2 t
	finish_scenario w
	run -66 sub -s dead-letter --lag dead
}

@test "with mixed workers and kills, every job is finished or is a dead letter" {
	local victim holder round=0
	one_shard
	revive() {
		case $1 in
		h1) start_hub h1 ;;
		command) start command hub-sub -s x --shared -j 2 --max-tries 20 --dead-letter dead t -- \
		    "${record[@]}" 'while [ -e command.stall ]; do echo stalled >&2; sleep 0.1; done
			case $m,$HUB_DELIVERY in reject*) exit 65 ;; flaky*,1) exit 1; esac' ;;
		*) serve "$1" t $((1 + RANDOM % 4)) "window $((1 + RANDOM % 32))" \
		    'max-tries 20' 'retry-delay 1ms' 'dead-letter dead' ;;
		esac
	}
	# The other workers may take all jobs, so add jobs until this one has one.
	holds_job() {
		grep -q stalled "$1.log" && return
		echo "ok.extra$(wc -l <all)" | tee -a all | hub-pub t
		return 1
	}
	sub -s x -c 0 t
	for victim in a b command; do revive $victim; done
	for victim in $(shuffled a a b command h1); do
		round=$((round + 1))
		holder=${victim/h1/b}
		: >"$holder.log"
		touch "$holder.stall"
		printf "%s.$round\n" ok{1..300} flaky{1..5} reject{1..3} | tee -a all | hub-pub t
		wait_until 120 holds_job "$holder"
		stop "$victim" KILL
		rm "$holder.stall"
		[ "$victim" = h1 ] || cat "$victim.out" >>killed
		revive "$victim"
	done
	wait_until 300 lag_is 0
	touch ran
	sub -s dead-letter --peek dead | sort -u | diff - <(grep reject all | sort)
	awk '/^ok/ || /^flaky/ && $2 > 1 { print $1 }' ran killed a.out b.out | sort -u |
	    diff - <(grep -v reject all | sort)
}
