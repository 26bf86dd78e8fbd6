#!/usr/bin/env bats
# A topic refuses messages that nobody would get, and unsealed messages for sealed
# subscriptions. No subscription gets a probe.
# sanitizers
# files: in memory

# shellcheck disable=SC2154 # variables of common.bash and bats
load ../../lib/shell/common
load ../../lib/shell/damage

stored() { timeout 120 hub-sub -s x --drain "$@" | xargs; }

sealed_queue() {
	one_shard
	bk-ledger keygen key >/dev/null
	hub-sub -s x --seal key -c 0 "$@"
}

refuses_plain() {
	run -77 hub-pub -m plain "$@"
	[[ $output = *"$1: the topic's subscriptions accept only encrypted messages"*--seal* ]]
}

# bats test_tags=ci
@test "a message that nobody would get is refused, and leaves no trace" {
	one_shard
	seq 20000 >in
	run -66 --separate-stderr hub-pub -q -T --unacked rest t in
	[ -z "$output" ]
	[[ $(said) = 'hub-pub: t: the topic has no subscriber and no retention rule'*$'--lossy\nhub-pub: t: 20000 messages were refused' ]]
	cmp in rest
	run -66 hub-pub --unique a -m first t
	run -66 hub-pub --delay 1ms -m delayed t
	prints_nothing hub-relay --list topics
	hub-sub -s x -c 0 t
	hub-sub -s x --unsubscribe -y t
	run -66 hub-pub --unique a -m second t
	run -66 hub-pub --delay 1d -m delayed t
	prints_nothing hub-pub --list t
	hub-sub -s x -c 0 t
	hub-pub --unique a -m third t
	[ "$(stored t)" = third ]
}

@test "a pattern's temporary subscriber does not count after it has exited" {
	one_shard
	start sub hub-sub -c 1 --match 'n.*'
	wait_until 60 hub-pub -m first n.1
	await sub
	# The hub notices the closed connection before it serves a later one.
	run -66 hub-pub -m second n.2
}

@test "hub-pub goes on after a refusal, and saves exactly the refused lines" {
	single_copy_cluster
	start_hub h1 --shards 4
	hub-sub -s x -c 0 t1 t2
	seq 30000 | awk '{ print "t" int($1 / 3) % 4, $1 }' >in
	run -66 sh -c 'hub-pub -i "%t %s" -T --unacked rest in >acked'
	grep '^t[12]' in | cmp - acked
	grep '^t[03]' in | cmp - rest
	hub-sub -s x --drain -o '%t %s\n' t1 t2 | sort -k 2n | cmp - acked
}

@test "a subscription that appears during a run gets the rest, once and in order" {
	one_shard
	start pub sh -c 'i=0; until [ -e enough ]; do seq $((i + 1)) $((i += 500)); done |
	    tee in | hub-pub -T --unacked rest t'
	await_text pub.log 'refuses messages'
	hub-sub -s x -c 0 t
	wait_until 60 test -s pub.out
	touch enough
	await pub
	[ "$status" -eq 66 ]
	cat rest pub.out | cmp - in
	hub-sub -s x --drain t | cmp - pub.out
}

# leaves_unread STATUS ARGUMENT...: hub-pub exits without reading from its pipe.
leaves_unread() {
	run -0 sh -c 'seq 1000 | { hub-pub "$@"; echo $? >status; cat >rest; }' - "${@:2}"
	[ "$(<status)" = "$1" ]
	seq 1000 | cmp - rest
}

# bats test_tags=quick
@test "hub-pub leaves a pipe unread if the topic would refuse it" {
	sealed_queue sealed
	leaves_unread 66 t
	[[ $output = *'t: the topic has no subscriber and no retention rule'* ]]
	leaves_unread 66 --unique a -w t
	leaves_unread 77 sealed
	[[ $output = *"sealed: the topic's subscriptions accept only encrypted messages"* ]]
	seq 3 | hub-pub --seal key sealed
	[ "$(stored --seal key sealed)" = '1 2 3' ]
	: | hub-pub t
	[ "$(hub-relay --list topics | xargs)" = sealed ]
}

@test "hub-pub asks only when its pipe has data, and continues after a later refusal" {
	one_shard
	mkfifo pipe
	start pub hub-pub -o '%s\n' t pipe
	exec 7>pipe
	hub-sub -s x -c 0 t
	echo one >&7
	await_text pub.out one
	hub-sub -s x --unsubscribe -y t
	echo two >&7
	await_text pub.log 'refuses messages'
	hub-sub -s x -c 0 t
	echo three >&7
	exec 7>&-
	await pub
	[ "$status" -eq 66 ]
	[ "$(stored t)" = three ]
}

@test "hub-pub reads a pipe without asking if it has several topics, --unacked, --tee or --lossy" {
	one_shard
	for options in '-i %t:%s' '--unacked saved t' '--tee t' '--lossy t'; do
		run -0 sh -c "echo t:x | { hub-pub $options 2>/dev/null; cat; }"
		[ -z "$output" ]
	done
	[ "$(<saved)" = t:x ]
}

@test "a backlog that is forwarded to a mistyped topic stays in its queue" {
	one_shard
	hub-sub -s x -c 0 old
	seq 50000 | hub-pub old
	run -66 sh -c 'hub-sub -s x --drain old | hub-pub mistyped'
	[ "$(hub-sub -s x --lag old)" = 50000 ]
}

@test "--lossy, its setting and BK_LOSSY allow the loss without a warning" {
	one_shard
	run -0 --separate-stderr hub-pub --lossy -m x t
	[ -z "$(said)" ]
	BK_LOSSY=1 hub-pub --delay 1d -m x t
	BK_LOSSY=0 run -66 hub-pub -m x t
	echo 'lossy yes' >>"$BK_CONFIG"
	[ "$(hub-pub -m x -o %i t)" = 2 ]
}

# bats test_tags=ci
@test "a topic refuses unsealed messages while all its subscriptions are sealed" {
	sealed_queue t
	refuses_plain t
	refuses_plain t --lossy --delay 1ms --unique a
	hub-pub --seal key --unique a -m one t
	hub-sub -s x --lag t
	hub-sub -s x -c 0 t
	run -77 hub-sub -s x --peek t
	refuses_plain t
	for signal in KILL TERM; do
		stop h1 $signal
		start_hub h1
		refuses_plain t
	done
	[ "$(stored --seal key t)" = one ]
	hub-sub -s y -c 0 t
	hub-pub -m two t
	hub-sub -s y --unsubscribe -y t
	refuses_plain t
}

@test "a consumer with the wrong choice of --seal does not change the mark" {
	sealed_queue sealed
	hub-sub -s x -c 0 plain
	for message in one two; do
		hub-pub -m $message plain
		hub-pub --seal key -m $message sealed
		run -77 timeout 120 hub-sub -s x --drain --seal key plain
		run -77 timeout 120 hub-sub -s x --drain sealed
		refuses_plain sealed
	done
	[ "$(stored --seal key sealed)" = 'one two' ]
	[ "$(stored plain)" = 'one two' ]
	prints_nothing timeout 120 hub-sub -q -s x --drain sealed
	prints_nothing timeout 120 hub-sub -q -s x --drain --shared --seal key plain
	refuses_plain sealed
	hub-pub -m three plain
}

@test "a consumer sets the mark when it decrypts a message, even if the job fails" {
	sealed_queue other
	bk-ledger keygen wrong >/dev/null
	hub-sub -s x -c 0 t u
	hub-pub --seal key -m one t
	run ! timeout 120 hub-sub -s x --drain --seal wrong t
	[ "$(hub-sub -s x --peek --seal key t)" = one ]
	hub-pub -m two t
	[ "$(hub-sub -s x -c 1 --seal key t)" = one ]
	refuses_plain t
	hub-pub --seal key -m one u
	start sub hub-sub -s x --shared --seal key u -- sh -c 'touch tried; exit 1'
	wait_until 60 test -e tried
	stop sub
	refuses_plain u
}

@test "-c 0 with a key sets the mark, and only an empty --seal clears it" {
	sealed_queue other
	hub-sub -s x -c 0 t
	prints_nothing hub-sub -s x -c 0 --seal key t
	refuses_plain t
	run -64 hub-sub -s x --drain --seal '' t
	run -64 hub-sub -c 0 --seal '' t
	refuses_plain t
	run -0 hub-sub -s x -c 0 --attach --seal '' t
	[[ $output = *'x: the subscription is no longer marked as sealed'* ]]
	stop h1 KILL
	start_hub h1
	hub-pub -m plain t
	refuses_plain other
}

@test "a sealed pattern protects the topics that do not exist yet" {
	sealed_queue --match 'p.*'
	refuses_plain p.new
	hub-sub -s x --lag --match 'p.*'
	prints_nothing timeout 120 hub-sub -q -s x --drain --match 'p.*'
	refuses_plain p.new
	refuses_plain p.newer
	hub-sub -s x -c 0 --attach --seal '' --match 'p.*'
	hub-pub -m plain p.new
	hub-pub -m plain p.newest
}

@test "a decrypted message marks its pattern in all shards, and no other pattern" {
	single_copy_cluster
	start_hub h1 --shards 4
	bk-ledger keygen key >/dev/null
	hub-sub -s x -c 0 --match 'p.*' --match 'q.*'
	hub-pub --seal key -m one p.0
	[ "$(hub-sub -s x -c 1 --seal key -o %s --match 'p.*' --match 'q.*')" = one ]
	for n in {0..9}; do
		refuses_plain "p.$n"
	done
	hub-pub -m plain q.0
}

@test "a sealed topic accepts an unsealed dead letter" {
	sealed_queue dead
	hub-sub -s dead-letter --seal key -c 0 dead
	refuses_plain dead
	hub-sub -s x -c 0 jobs
	hub-pub -m job jobs
	timeout 120 hub-sub -s x --drain --dead-letter dead jobs -- sh -c 'exit 65'
	[ "$(hub-sub -s dead-letter --lag dead)" = 1 ]
}

# bats test_tags=quick
@test "no subscription gets a probe, and a sealed topic accepts one" {
	sealed_queue t
	hub-pub --seal key -m one t
	start live hub-sub --seal key --seek start -c 2 t
	await_text live.out one
	hub-pub --probe t
	hub-pub --probe --seal key t
	[ "$(hub-sub -s x --lag t)" = 1 ]
	hub-pub --seal key -m two t
	await live
	[ "$(xargs <live.out)" = 'one two' ]
	stop h1 KILL
	start_hub h1
	[ "$(stored --seal key t)" = 'one two' ]
	hub-pub --probe unused
}
