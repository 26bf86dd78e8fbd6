#!/usr/bin/env bats
# The delivery guarantee of shared subscriptions: every acknowledged message
# reaches some worker, despite killed workers and hubs.
# stores: local zk
# limit: 300 s

load ../../lib/shell/common
load ../../lib/shell/hubs

# begin_worker NAME: starts a worker of subscription x. Its messages go to
# NAME.*.got. The worker w3 runs a command, and the others write the file.
begin_worker() {
	generation[$1]=$((${generation[$1]:-0} + 1))
	start "$1" work "$1" "$1.${generation[$1]}.got"
}

work() {
	local command=()
	[ "$1" != w3 ] || command=(-- sh -c 'sleep 0.05; cat')
	exec hub-sub -s x --shared --topics topics -o '%t %s\n' "${command[@]}" >>"$2"
}

has_processed() {
	[ "$(cat w?.*.got | wc -l)" -ge "$1" ]
}

# bats test_tags=slow
@test "no message is lost when workers and hubs are killed in random order" {
	local victim name
	region 2
	begin_publisher a
	for name in w1 w2 w3; do
		begin_worker $name
	done
	for victim in $(shuf -e h1 h2 w1 w2 w3 w1 w3) none; do
		wait_until 60 has_processed $(($(cat w?.*.got | wc -l) + 300 + RANDOM % 600))
		[ "$victim" != none ] || break
		echo "killing $victim"
		stop "$victim" KILL
		case $victim in
		h?) start_hub "$victim" ;;
		w?) begin_worker "$victim" ;;
		esac
	done
	# A worker that has only just started does not handle SIGTERM yet.
	for name in w1 w2 w3; do
		wait_until 60 test -s "$name.${generation[$name]}.got"
	done
	touch enough
	await a
	[ "$status" -eq 0 ]
	wait_until 60 has_no_lag x
	for name in w1 w2 w3; do
		stop $name
		[ "$status" -eq 0 ] || fail "worker $name exited $status"
	done
	[ -s a.1.acked ]
	sort -u w?.*.got >processed
	sort a.1.acked | prints_nothing comm -23 - processed
}

has_all_topics() {
	[ "$(sort -u w.out | wc -l)" -eq 12 ]
}

# Each command outlasts the time for which a worker keeps a second hub's message,
# and one hub's backlog outlasts the test.
# bats test_tags=slow,store:local
@test "a worker with slow commands serves the topics of all hubs" {
	region 2
	seq -f 'slow%g' 12 >slow.topics
	hub-sub -s y -c 0 --topics slow.topics
	awk '{ for (i = 0; i < 300; i++) print $1, i }' slow.topics | hub-pub -i '%t %s'
	start w hub-sub -s y --shared --topics slow.topics -- \
	    sh -c 'sleep 0.6; echo "$HUB_TOPIC"'
	wait_until 120 has_all_topics
}
