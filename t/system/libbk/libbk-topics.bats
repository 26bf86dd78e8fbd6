#!/usr/bin/env bats
# libbk agrees with hub-pub and hub-sub on headers, delays, patterns and positions.
# sanitizers
# limit: 180 s
# files: in memory

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/scenario

format='%t %i %T %r %d %h %s\n'

setup() {
	enter_own_folder
	new_cluster
	start_bookie b1
	start_small_hub h1
}

start_small_hub() {
	start_hub "$1" --shards 2 -E 1 -W 1 -A 1
}

# bodies TOPIC COUNT [SETTINGS]: consumes messages, and prints them sorted on one line.
bodies() {
	libbk_message consume "$@" >consumed && awk '{ print $NF }' consumed | sort | xargs
}

# exchanges_headers [KEY]: both sides read the same from the messages of both sides.
exchanges_headers() {
	local seal=(${1:+--seal "$1"})
	hub-sub -s me -c 0 t
	libbk_message publish 0 0 "${1:+seal $1}"
	hub-sub "${seal[@]}" -s me --peek -o '%h %s\n' t |
	    cmp - <(printf 'a=1,b=\0\377,a= %s\n' body{,,,} && echo ' plain')
	seq 3 | hub-pub "${seal[@]}" -H 'größe=1, 2' t
	seq 5000 | sed 's/.*/n=& &/' | hub-pub "${seal[@]}" -i '%h %s' t
	hub-sub "${seal[@]}" -s me --peek -o "$format" t >expected
	libbk_message consume t 5008 "${1:+seal $1}" >got
	cmp expected got
}

# bats test_tags=ci
@test "a message has the same headers and details in the library and in the commands" {
	exchanges_headers
}

@test "encrypted messages keep their headers and delays" {
	echo "bk-seal-1 $(printf '%064d' 1)" | install -m 600 /dev/stdin key
	exchanges_headers key
	libbk_message publish 1 0 'seal key'
	run -1 libbk_message consume 't*' 1
	[[ $output = *"got 'access denied': t: message "* ]]
	[ "$(bodies 't*' 5 'seal key')" = 'body body body body plain' ]
}

@test "delayed messages wait in the hub, and hub-pub can cancel them" {
	hub-sub -s me -c 0 t
	libbk_message publish 86400000 0
	libbk_message publish 0 4102444800000
	[ "$(hub-sub -s me --drain t | xargs)" = 'plain plain' ]
	[ "$(hub-pub --list -o '%T\n' t | grep -cx 4102444800000)" -eq 4 ]
	[ "$(hub-pub --list -o '%s\n' t | grep -cx body)" -eq 8 ]
	hub-pub --cancel all -y t
	libbk_message publish 0 86400000
	[ "$(bodies t 5)" = 'body body body body plain' ]
}

@test "invalid headers, times and settings are refused, and the largest message passes" {
	hub-sub -s x -c 0 t
	libbk_message limits
}

@test "a delivery counts as a try only if the application has received it" {
	timeout 300 libbk_message tries t
	hub-sub -s me --drain t
	timeout 300 libbk_message tries 't*'
}

# bats test_tags=ci
@test "the window that hub-sub has left does not stall the application" {
	local topic
	hub-sub -s me -c 0 --match 't*'
	seq 202 | hub-pub t
	for topic in t 't*'; do
		hub-sub -s me -c 1 --match 't*'
		libbk_message consume "$topic" 100
	done
	[ "$(hub-sub -s me --lag t)" -eq 0 ]
}

@test "a consumer gets its own window although the hub cannot store it" {
	local topic
	hub-sub -s me -c 0 --window 2 t --match 'p*'
	seq 50 | hub-pub t
	seq 50 | hub-pub p
	bk-ledger bookie --read-only "127.0.0.1:${port[b1]}"
	stop h1
	start_small_hub h2
	wait_until 60 grep -q 'topics are read-only' h2.log
	for topic in t 'p*'; do
		start "${topic:0:1}" libbk_message consume "$topic" 51
		wait_until 60 grep -q ' 50$' "${topic:0:1}.out"
	done
}

@test "a stored filter or bound stays, and causes a warning" {
	local topic
	run -0 libbk_message consume t 0
	[[ $output != *discards* ]]
	hub-sub -s me -c 0 --where kind=a --bound 9 t
	for topic in t 't*'; do
		hub-pub -H kind=b -m unwanted t
		hub-pub -H kind=a -m wanted t
		run -0 --separate-stderr bodies "$topic" 1
		[ "$output" = wanted ]
		[[ $stderr = *"t: me: "*" --where kind=a --bound 9; "*"hub-sub with --where '' --bound 0"* ]]
	done
}

@test "seek and since position a new subscription, and never move an existing one" {
	local ms
	hub-pub --keep 1d t
	hub-pub -m 1 t
	seq 2 5 | hub-pub --delay 5ms t
	[ "$(bodies t 2 'seek start')" = '1 2' ]
	[ "$(bodies t 1 'seek start')" = 3 ]
	[ "$(bodies t 1 'since now')" = 4 ]
	[ "$(bodies t 1 'seek end')" = 5 ]
	hub-sub -s me --unsubscribe -y t
	ms=$(hub-sub --peek -o '%T\n' t | sed -n 2p)
	[ "$(bodies t 1 "since @${ms%???}.${ms: -3}")" = 2 ]
}

@test "a relative since counts from the start of the call, however long that waits" {
	hub-sub -s other -c 0 t
	seq 3 | hub-pub t
	libbk_message late
	[ "$(hub-sub -s me --lag t)" -eq 3 ]
}

@test "since warns about messages that are no longer retained" {
	hub-pub --keep 1 t
	seq -f %01000g 2000 | hub-pub t
	bk-ledger compact
	run -0 libbk_message consume t 0 'since 1d'
	[[ $output = *'t: the setting since may miss messages'* ]]
}

@test "a pattern starts at the beginning only where it has no position yet" {
	local topic
	for topic in a b; do
		hub-pub --keep 1d p.$topic
		printf '%s\n' "$topic"{1,2} | hub-pub p.$topic
	done
	hub-sub -s me --seek start -c 1 p.a
	[ "$(bodies 'p.*' 3 'seek start')" = 'a2 b1 b2' ]
	hub-pub -m c1 p.c
	[ "$(bodies 'p.*' 1 'seek start')" = c1 ]
	[ "$(libbk_message lag 'p.*')" -eq 0 ]
}

# bats test_tags=ci
@test "a receipt acknowledges the earlier messages of all topics, and no later one" {
	libbk_message receipts
}

@test "a pattern is exclusive, and can be taken over and deleted" {
	libbk_message takeover
}

@test "the lag omits finished jobs, and does not disturb the consumer" {
	hub-sub -s me -c 0 t
	seq 5 | hub-pub t
	hub-sub -s me --skip 3 -y t
	start sub hub-sub -s me --ack=none t
	wait_until 60 grep -qx 5 sub.out
	[ "$(libbk_message lag t)" -eq 4 ]
	hub-pub -m 6 t
	wait_until 60 grep -qx 6 sub.out
}

@test "a pattern with a backlog in many topics survives the death of its hub" {
	start_scenario sub libbk_message follow 'p.*'
	await_step sub subscribed
	seq 6000 | awk '{ printf "p.%d %01000d\n", $1 % 1500, $1 }' >input
	head -n 5000 input | hub-pub -i '%t %s'
	[ "$(libbk_message lag 'p.*')" -eq 5000 ]
	stop h1 KILL
	resume_scenario sub
	start_small_hub h2
	tail -n 1000 input | hub-pub -i '%t %s'
	wait_until 120 awk 'END { exit NR <= 6000 }' sub.out
	hub-pub -m last p.new
	await sub
	[ "$status" -eq 0 ]
	grep ^0 sub.out | sort | cmp - <(cut -d ' ' -f 2 input)
	[ "$(libbk_message lag 'p.*')" -eq 0 ]
}

@test "closing waits for a dead hub only to save acknowledgements" {
	start_scenario sub libbk_message outage
	await_step sub subscribed
	stop h1 KILL
	finish_scenario sub
}

@test "closing waits for a hung hub only to save acknowledgements" {
	start_scenario sub libbk_message outage
	await_step sub subscribed
	suspend_process h1
	finish_scenario sub
	stop h1 KILL
}

@test "a start position is always refused on Apache's hubs, and creates nothing" {
	local setting
	start apache env -C "$top" apache-hubs
	wait_until 60 test -s apache.out
	HUB=$(<apache.out)
	export HUB
	for setting in 'seek start' 'seek start' 'since 1h'; do
		run -1 libbk_message consume t 0 "$setting"
		[[ $output = *'does not support the setting seek or since'* ]]
	done
	run -1 grep create apache.out
	libbk_message consume t 0 'seek end'
	grep create apache.out
}
