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

# bats test_tags=quick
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

@test "--lossy, its setting and BK_LOSSY allow the loss without a warning" {
	one_shard
	run -0 --separate-stderr hub-pub --lossy -m x t
	[ -z "$(said)" ]
	BK_LOSSY=1 hub-pub --delay 1d -m x t
	BK_LOSSY=0 run -66 hub-pub -m x t
	echo 'lossy yes' >>"$BK_CONFIG"
	[ "$(hub-pub -m x -o %i t)" = 2 ]
}

# bats test_tags=quick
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

@test "the last consumer of a subscription decides whether it is sealed" {
	sealed_queue t
	prints_nothing timeout 120 hub-sub -q -s x --drain t
	hub-pub -m one t
	hub-sub -s x --seal key --lag t
	hub-pub -m two t
	[ "$(stored t)" = 'one two' ]
	prints_nothing timeout 120 hub-sub -q -s x --drain --shared --seal key t
	refuses_plain t
}

@test "a sealed pattern protects the topics that do not exist yet" {
	sealed_queue --match 'p.*'
	refuses_plain p.new
	hub-sub -s x --lag --match 'p.*'
	refuses_plain p.newer
	prints_nothing timeout 120 hub-sub -q -s x --drain --match 'p.*'
	hub-pub -m plain p.new
	hub-pub -m plain p.newest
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
