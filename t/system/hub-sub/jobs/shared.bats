#!/usr/bin/env bats
# hub-sub --shared: workers divide the messages of a subscription.
# limit: 300 s
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/acceptance
load ../../../lib/shell/subs

# This command prints its message and delivery count. For the message "slow", it
# first creates the file "began" and waits for the file "go".
job=(sh -c 'm=$(cat)
    [ "$m" != slow ] || { : >began; until [ -e go ] || [ ! -e began ]; do sleep 0.05; done; }
    echo "$m $HUB_DELIVERY"')

lag_is() {
	[ "$(sub -s x --lag "${2:-t}")" = "$1" ]
}

is_connected() {
	hub-relay --list topic t -J | grep -q '"connected":true'
}

# has_lines N FILE...: the files have N lines together.
has_lines() {
	[ "$(cat "${@:2}" | wc -l)" -eq "$1" ]
}

# feed_until_each_has_output NAME...: publishes "ping" until all workers have joined.
feed_until_each_has_output() {
	local name
	hub-pub -m ping t
	for name; do
		[ -s "$name.out" ] || return
	done
}

@test "workers that write to files and pipes get each message exactly once" {
	minimal_region
	sub -s x -c 0 t
	start a hub-sub -s x --shared t
	start b hub-sub -s x --shared t
	mkfifo pipe
	start reader cat pipe
	start c sh -c 'exec hub-sub -s x --shared t >pipe'
	wait_until 60 feed_until_each_has_output a b reader
	# A worker with an unacknowledged ping may have no credit for the numbers.
	wait_until 60 lag_is 0
	seq 30000 | hub-pub t
	wait_until 60 lag_is 0
	stop c
	[ "$status" -eq 0 ]
	await reader
	grep -hv ping a.out b.out reader.out | sort -n | cmp - <(seq 30000)
	for name in a b reader; do
		grep -qv ping $name.out
	done
}

@test "a slow message holds back no other message of any topic" {
	minimal_region
	sub -s x -c 0 t u
	hub-pub -m slow t
	start a hub-sub -s x --shared t u -- "${job[@]}"
	wait_until 60 test -e began
	seq 10 | hub-pub t
	seq 11 20 | hub-pub u
	start b hub-sub -s x --shared -j 2 t u -- "${job[@]}"
	wait_until 60 has_lines 20 b.out
	sort -n b.out | cmp - <(seq -f '%g 1' 20)
	wait_until 60 lag_is 1
	stop b
	seq 21 23 | hub-pub u
	touch go
	wait_until 60 has_lines 4 a.out
	wait_until 60 lag_is 0
	wait_until 60 lag_is 0 u
}

all_topics_consumed() {
	[ "$(sub -s x --lag --topics topics | cut -f 2 | sort -u)" = 0 ]
}

@test "a worker holds only its window, however many topics have messages" {
	minimal_region
	seq -f 't%g' 50 >topics
	sub -s x -c 0 --topics topics
	start a hub-sub -s x --shared --window 1 --topics topics
	sed 's/$/ first/' topics | hub-pub -i '%t %s'
	wait_until 60 all_topics_consumed
	suspend_process a
	sed 's/$/ second/' topics | hub-pub -i '%t %s'
	stop a KILL
	sub -s x --shared --wait -c 50 -o '%d\n' --topics topics >counts
	[ "$(grep -cx 1 counts)" -ge 49 ]
}

@test "a worker serves every topic while one of them has a backlog" {
	minimal_region
	sub -s x -c 0 t u v
	seq 100000 | hub-pub t
	start a hub-sub -s x --shared t u v -- "${job[@]}"
	wait_until 60 test -s a.out
	hub-pub -m second u
	hub-pub -m third v
	wait_until 60 grep -qx 'second 1' a.out
	wait_until 60 grep -qx 'third 1' a.out
	[ "$(sub -s x --lag t)" -gt 0 ]
}

# bats test_tags=memcheck,ci
@test "a dead worker's message goes to another with a higher delivery count" {
	minimal_region
	sub -s x -c 0 t
	hub-pub -m slow t
	start a hub-sub -s x --shared t -- "${job[@]}"
	wait_until 60 test -e began
	start b hub-sub -s x --shared -o '%s %d\n' t
	hub-pub -m next t
	wait_until 60 grep -qx 'next 1' b.out
	stop a KILL
	touch go
	wait_until 60 grep -qx 'slow 2' b.out
	wait_until 60 lag_is 0
}

# bats test_tags=ci
@test "the delivery count includes only the deliveries to workers" {
	minimal_region
	publish_backlog 3
	[ "$(sub -s x --shared --once t -- "${job[@]}")" = '1 1' ]
	[ "$(sub -s x --shared --once t -- "${job[@]}")" = '2 1' ]
	run -1 sub -s x --shared --once t -- false
	[ "$(sub -s x --shared --once t -- "${job[@]}")" = '3 2' ]
}

# bats test_tags=slow
@test "one hung job stops nothing, and status and the metrics show it" {
	minimal_region
	sub -s x -c 0 t
	{ echo slow; seq 100100; } | hub-pub t
	start a hub-sub -s x --shared t -- "${job[@]}"
	wait_until 60 test -e began
	start b hub-sub -s x --shared --ack=write t
	wait_until 60 lag_is 1
	has_lines 100100 b.out
	[ "$(sub -s x --peek t)" = slow ]
	[ "$(hub-relay --list subscriptions | cut -f 3)" = 1 ]
	[ "$(hub-relay --list topic t | cut -f 3)" = 1 ]
	bk-ledger status | grep 'oldest unfinished job: message 1 of t for x'
	kill -USR1 "${pid[h1]}"
	wait_until 60 grep -Eq '"jobs": ?1,.*"oldest_job_seconds"' h1.log
	touch go
	wait_until 60 lag_is 0
	has_lines 100101 a.out b.out
}

# bats test_tags=ci
@test "-c takes exactly its count, and --ack=fd acknowledges single messages" {
	minimal_region
	sub -s x -c 0 t
	seq 10 | hub-pub t
	mkfifo ids
	exec 7<>ids
	start a sh -c 'exec hub-sub -s x --shared --window 2 --ack=fd:8 t 8<ids'
	wait_until 60 has_lines 2 a.out
	[ "$(sub -s x --shared -c 3 -o '%s.%d ' t)" = '3.1 4.1 5.1 ' ]
	echo 2 >&7
	wait_until 60 grep -qx 6 a.out
	lag_is 6
	echo 1 >&7
	wait_until 60 lag_is 5
}

@test "workers and ordinary consumers exclude each other" {
	minimal_region
	sub -s x -c 0 t
	start a hub-sub -s x --shared t
	wait_until 60 is_connected
	run -75 sub -s x --wait=100ms t
	start forced hub-sub -s x --force t
	await a
	[ "$status" -eq 77 ]
	run -75 sub -s x --shared --wait=100ms t
	start b hub-sub -s x --shared --wait t
	stop forced
	hub-pub -m one t
	wait_until 60 grep -qx one b.out
	start standby hub-sub -s x --wait t
	stop b
	hub-pub -m two t
	wait_until 60 grep -qx two standby.out
	start c hub-sub -s x --shared --force t
	await standby
	[ "$status" -eq 77 ]
	sub -s x --unsubscribe -y t
	await c
	[ "$status" -eq 66 ]
}

# bats test_tags=ci
@test "workers have one filter and one position, which only --force changes" {
	minimal_region
	start a hub-sub -s x --shared --where k=1 t
	wait_until 60 is_connected
	start b hub-sub -s x --shared --where k=1 t
	hub-pub -m skipped t
	hub-pub -H k=1 -m wanted t
	wait_until 60 lag_is 0
	[ "$(cat a.out b.out)" = wanted ]
	stop b
	run -75 sub -s x --shared --where k=2 t
	run -75 sub -s x --shared --seek start t
	run -73 sub -s x --shared --create t
	start c hub-sub -s x --shared --force --where k=2 t
	await a
	[ "$status" -eq 77 ]
	hub-pub -H k=2 -m other t
	wait_until 60 grep -qx other c.out
	start standby hub-sub -s x --shared --wait --where k=3 t
	run -75 sub -s x --shared --wait=100ms --where k=3 t
	stop c
	hub-pub -H k=3 -m last t
	wait_until 60 grep -qx last standby.out
}

# bats test_tags=ci
@test "workers share a pattern, including topics that are created later" {
	minimal_region
	sub -s x -c 0 --match 't*'
	start a hub-sub -s x --shared --match 't*'
	start b hub-sub -s x --shared --match 't*'
	wait_until 60 feed_until_each_has_output a b
	seq 200 | awk '{ print "t" $1 % 20, $1 }' | hub-pub -i '%t %s'
	wait_until 60 has_numbers 200
	grep -hv ping a.out b.out | sort -n | cmp - <(seq 200)
}

has_numbers() {
	[ "$(cat a.out b.out | grep -cv ping)" -ge "$1" ]
}

# bats test_tags=ci
@test "--shared rejects options that contradict it" {
	run -64 hub-sub --shared t
	run -64 hub-sub -s x --shared --ack=none t
}

# bats test_tags=ci
@test "a worker returns a message that it cannot decrypt" {
	minimal_region
	bk-ledger keygen key
	sub -s x -c 0 t
	hub-pub --seal key -m secret t
	run -77 sub -s x --shared t
	[ "$(sub -s x --shared --seal key -c 1 t)" = secret ]
}

@test "a worker that writes two topics to a pipe acknowledges both" {
	minimal_region
	sub -s x -c 0 t u
	seq 200 | hub-pub t
	seq 201 400 | hub-pub u
	sub -s x --shared -c 400 t u | sort -n | cmp - <(seq 400)
	lag_is 0 t
	lag_is 0 u
}
