#!/usr/bin/env bats
# Several hubs: their topics are served whatever happens to one of them.
# stores: local zk
# limit: 900 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../../lib/shell/common
load ../../lib/shell/hubs

topics=$(seq -f t%g 24)

# A CLOSESUBSCRIPTION for topic t1 of Java's client, and the same of ours.
close_of_java='00000013 0801 1006 2002 2800 32027431 d20304 12027331'
close_of_ours="00000016 ${close_of_java#* } e83e04"

# Three bookies, three hubs that share 32 shards, and a subscription to each of
# 24 topics. Who gets which shard is drawn anew each time: of 16 a hub would get
# none once in 200 times.
region() {
	new_cluster
	printf 'ensemble 2\nwrite-quorum 2\nack-quorum 2\n' >config
	export BK_CONFIG=$dir/config
	start_bookies 3
	start_hub h1 --shards 32
	start_hub h2
	start_hub h3
	# Shards are given away once a minute: a hub that comes late waits.
	wait_until 150 all_have_shards
	# shellcheck disable=SC2086 # one word a topic
	hub-sub -s x -c 0 $topics
}

all_have_shards() {
	local hub
	for hub in h1 h2 h3; do
		[ "$(figure "$hub" .shards)" -gt 0 ] || return
	done
	have_all h1 h2 h3
}

# have_all HUB...: no shard is elsewhere, or on its way.
have_all() {
	local hub n=0
	for hub; do
		n=$((n + $(figure "$hub" .shards)))
	done
	[ "$n" -eq 32 ]
}

# say TEXT: a message to every topic.
say() {
	local topic
	for topic in $topics; do
		printf '%s\t%s\n' "$topic" "$1"
	done | timeout 60 hub-pub -i '%t\t%s'
}

# hear TEXT...: x gets these from every topic, in order, once.
hear() {
	local topic text
	for text; do
		for topic in $topics; do
			echo "$topic $text"
		done
	done | sort >expected
	# shellcheck disable=SC2086 # one word a topic
	timeout 60 hub-sub -s x -c $((24 * $#)) -o '%t %s\n' $topics >got
	sort got | cmp - expected
}

@test "three hubs share the topics, and any of them leads to all" {
	local hub
	region
	for hub in h1 h2 h3; do
		HUB=tcp://127.0.0.1:${port[$hub]} say "$hub"
	done
	hear h1 h2 h3
	[ "$(hub-relay --list hubs | wc -l)" -eq 3 ]
	# One that is just given from hub to hub is in two lists, or in none.
	wait_until 60 lists_topics
	wait_until 60 answer "$close_of_java" '3 08011000'
	wait_until 60 answer "$close_of_ours" $'1 08011000\n2 080110f5'
}

lists_topics() {
	[ "$(hub-relay --list topics | sort -V)" = "$topics" ]
}

# answer REQUEST TEXT: the kinds there are, and how many hubs give each.
answer() {
	local hub
	[ "$(for hub in h1 h2 h3; do
		frame "127.0.0.1:${port[$hub]}" send "$1" recv 1 | cut -c 9-16
	done | sort | uniq -c | sed 's/^ *//')" = "$2" ]
}

@test "a hub is killed: the others have its topics within seconds" {
	region
	say one
	stop h2 KILL
	say two
	hear one two
	wait_until 60 have_all h1 h3 # those without topics, too
	start_hub h2
	say three
	hear three
}

@test "a hub is killed under a publisher and a subscriber: nothing is missing" {
	region
	mkfifo pipe
	start sub hub-sub -s x -c 5000 t1
	hub-pub -o '%s\n' t1 <pipe >told 2>pub.log 3>&- &
	pid[pub]=$!
	exec 7>pipe
	seq 1 2000 >&7
	wait_until 60 grep -qx 100 told
	owner=$(owner_of_t1)
	echo "$owner dies"
	stop "$owner" KILL
	seq 2001 5000 >&7
	exec 7>&-
	await pub
	[ "$status" -eq 0 ]
	await sub
	[ "$status" -eq 0 ]
	# What comes again hub-sub has seen, and passes over.
	cmp sub.out <(seq 1 5000)
}

# owner_of_t1: the hub that does not say that another has it.
owner_of_t1() {
	local hub
	for hub in h1 h2 h3; do
		[ "$(frame "127.0.0.1:${port[$hub]}" send "$close_of_ours" \
		    recv 1 | cut -c 9-16)" != 08011000 ] || break
	done
	echo "$hub"
}

@test "a hub leaves: its topics go over without a word" {
	local began
	region
	say one
	began=${EPOCHREALTIME/[.,]/}
	start talk say two
	stop h3
	[ "$status" -eq 0 ]
	await talk
	[ "$status" -eq 0 ]
	# Who waits for more than 2 s is told so.
	[ $((${EPOCHREALTIME/[.,]/} - began)) -gt 2000000 ] || [ ! -s talk.log ]
	hear one two
}

@test "a hub that was stopped, and goes on, does no harm" {
	local owner
	region
	say one
	owner=$(owner_of_t1)
	stand_still "$owner"
	if [ "$store" = zk ]; then
		# Its session ends, and the others take its shards.
		say two
	else
		# It has its topics still: who needs them waits for it.
		start talk say two
		wait_until 60 test -s talk.log
		kill -CONT "${pid[$owner]}"
		await talk
		[ "$status" -eq 0 ]
	fi
	kill -CONT "${pid[$owner]}"
	say three
	hear one two three
	HUB=tcp://127.0.0.1:${port[$owner]} say four
	hear four
}

@test "all hubs are killed and started at once" {
	local hub
	region
	say one
	for hub in h1 h2 h3; do
		kill -KILL "${pid[$hub]}"
	done
	for hub in h1 h2 h3; do
		await "$hub"
		launch_hub "$hub"
	done
	say two
	hear one two
}

@test "a hub that comes is given its part" {
	region
	stop h3
	wait_until 60 have_all h1 h2
	start_hub h3
	wait_until 150 all_have_shards
	say one
	hear one
}

@test "a hub that is drained has no shards until it is told again" {
	region
	kill -USR2 "${pid[h1]}"
	wait_until 60 lists h1 0
	wait_until 60 all_are_owned
	say one
	stop h2 KILL
	say two
	hear one two
	wait_until 60 lists h3 32
	kill -USR2 "${pid[h1]}"
	wait_until 150 has_some h1
	say three
	hear three
}

# listed HUB: how many shards the list says it has.
listed() {
	hub-relay --list hubs -J |
	    jq --argjson pid "${pid[$1]}" 'select(.pid == $pid).shards'
}

lists() {
	[ "$(listed "$1")" = "$2" ]
}

has_some() {
	[ "$(listed "$1")" -gt 0 ]
}

all_are_owned() {
	[ "$(hub-relay --list hubs | awk '{ n += $5 } END { print n }')" -eq 32 ]
}

@test "shards whose subscribers share a connection are given away last" {
	local ask='0000001b 0801 1001 2001 2800 3202%s aa030c 12027331 1802 2001 3200 3800'
	new_cluster
	start_bookies 3
	start_hub h1 --shards 16 -vv
	# shellcheck disable=SC2059 # the topics t1 and t2
	start both frame "127.0.0.1:${port[h1]}" send "$(printf "$ask" 7431)" \
	    recv 1 send "$(printf "$ask" 7432)" recv 1 limit 600000 end
	wait_until 60 has_lines both.out 2
	hub-relay --list topic t1 -J | jq .shard >shared
	hub-relay --list topic t2 -J | jq .shard >>shared
	sort -u shared >last
	kill -USR2 "${pid[h1]}"
	start_hub h2
	wait_until 60 lists h2 16
	sed -n 's/.*shard \([0-9]*\): given up$/\1/p' h1.log >given
	[ "$(wc -l <given)" -eq 16 ]
	tail -n "$(wc -l <last)" given | sort | cmp - last
}

has_lines() {
	[ "$(wc -l <"$1")" -eq "$2" ]
}
