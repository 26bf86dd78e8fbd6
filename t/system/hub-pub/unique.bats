#!/usr/bin/env bats
# hub-pub --unique makes a repeated publish harmless.
# sanitizers
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and bats
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/days
load ../../lib/shell/hubs

queue() {
	one_shard
	hub-sub -s x -c 0 orders
}

stored() { timeout 120 hub-sub -s x --drain orders | xargs; }

# bats test_tags=ci
@test "a repeat stores nothing and gets the first id, also after a failover" {
	queue
	hub-pub -m plain orders
	run -0 --separate-stderr hub-pub -v --unique order-17 -m paid -o %i orders
	[[ $output = 2 && $stderr != *repeat* ]]
	stop h1 KILL
	start_hub h1
	run -0 hub-pub --unique order-17 -o %i orders <<<other
	[ "$output" = 2 ]
	run -0 hub-pub -v --unique order-17 -m paid orders
	[[ $output = *'orders: the message is a repeat'*'message 2'* ]]
	[ "$(hub-pub --unique later --delay 1d -m x -o %i orders)" = 1 ]
	[ "$(hub-pub --unique later --delay 1d -m x -o %i orders)" = 1 ]
	[ "$(hub-pub --list orders | wc -l)" = 1 ]
	[ "$(stored)" = 'plain paid' ]
	[ "$(metric h1 duplicates)" = 3 ]
}

@test "a repeat gets no id if only one of the two messages is delayed" {
	local signal
	queue
	hub-pub --unique now -m x orders
	hub-pub --unique later --delay 1d -m x orders
	for signal in KILL TERM ''; do
		[ "$(hub-pub --unique now --delay 1d -m x -o %i orders)" = 0 ]
		[ "$(hub-pub --unique later -m x -o %i orders)" = 0 ]
		[ "$(hub-pub --unique later --delay 1h -m x -o %i orders)" = 1 ]
		[ -z "$signal" ] || { stop h1 "$signal" && start_hub h1; }
	done
	run -0 hub-pub -v --unique later -m x orders
	[[ $output = *'is a repeat'* && $output != *'message 1'* ]]
}

@test "more than one message or an empty id stores nothing, and leaves the id free" {
	queue
	run -64 hub-pub --unique '' -m x orders
	run -64 hub-pub --unique a --list orders
	run -64 hub-pub --unique a -n orders < <(seq 2)
	run -64 hub-pub --unique a --unacked rest orders < <(seq 3)
	[[ $output = *'takes only one message'* ]]
	seq 3 | cmp - rest
	echo 1 >one
	run -64 hub-pub --unique a orders one one
	run -65 hub-pub --unique a orders < <(echo 1 && head -c 2M /dev/zero)
	hub-pub --unique a orders </dev/null
	seq 2 | hub-pub --unique a -w orders
	hub-pub --unique b -J <<<'{"topic": "orders", "payload": "json"}'
	[ "$(stored)" = '1 2 json' ]
}

@test "twenty publishers of one id store one message" {
	local n
	queue
	for n in {1..20}; do
		start "p$n" hub-pub --unique once -m "$n" -o '%i\n' orders
	done
	for n in {1..20}; do
		await "p$n"
		[ "$status" = 0 ]
	done
	[ "$(cat p*.out | uniq -c | xargs)" = '20 1' ]
	[ "$(stored | wc -w)" = 1 ]
}

@test "time frees the id, also with --wait, but a jump of the clock does not" {
	with_own_clock queue
	hub-pub --wait --unique a -m first orders
	set_clock 5 0
	hub-pub --wait --unique a -m jumped orders
	suspend_process h1
	set_clock 6 1
	kill -CONT "${pid[h1]}"
	wait_until 120 is_stored_again
	[ "$(stored)" = 'first again' ]
}

@test "a restart neither shortens nor extends the ten minutes" {
	with_own_clock queue
	hub-pub --unique a -m first orders
	stop h1 KILL
	set_clock 0.005 0.005 # 432 s
	with_own_clock start_hub h1
	[ "$(hub-pub --unique a -m early -o %i orders)" = 1 ]
	stop h1
	set_clock 0.007 0.007 # 604 s
	with_own_clock start_hub h1
	[ "$(hub-pub --unique a -m again -o %i orders)" = 2 ]
}

is_stored_again() { [ "$(hub-pub --wait --unique a -m again -o %i orders)" = 2 ]; }

# flood N: prints the requests of N publishers of different ids.
flood() {
	perl -e 'sub varint { my $n = shift; $n < 128 ? chr $n : chr($n & 127 | 128) . varint($n >> 7) }
	    sub number { varint($_[0] << 3) . varint($_[1]) }
	    sub bytes { varint($_[0] << 3 | 2) . varint(length $_[1]) . $_[1] }
	    $head = number(1, 1) . number(2, 0) . number(4, 1) . bytes(6, "orders") .
		bytes(52, bytes(2, bytes(1, "m"))) . number(1001, 1 << 62);
	    print pack "N/a", $head . number(1000, $_) for 1 .. shift' "$1"
}

has_published() { [ "$(metric h1 published)" = "$1" ]; }

@test "the hub warns and counts when it forgets ids early" {
	queue
	flood 263000 >requests
	start sender socat -t 600 "OPEN:requests,ignoreeof!!/dev/null" "TCP:127.0.0.1:${port[h1]}"
	wait_until 300 has_published 263000
	[ "$(metric h1 unique_ids_forgotten)" = 32770 ]
	[ "$(grep -c 'too many unique ids, and forgot 32770' h1.log)" = 1 ]
}
