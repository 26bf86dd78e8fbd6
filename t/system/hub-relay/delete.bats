#!/usr/bin/env bats
# hub-relay --delete deletes a topic.
# stores: local zk
# limit: 300 s
# shellcheck disable=SC2034,SC2154 # variables of hubs.bash and regions.bash
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/hubs
load ../../lib/shell/regions

TOPICS=2

sub() { timeout 60 hub-sub "$@"; }

delete() { timeout 60 hub-relay --delete "$@"; }

# has_connected N: N subscriptions to t0 are connected.
has_connected() {
	[ "$(hub-relay --list topic t0 | grep -c 'yes$')" -eq "$1" ]
}

# answer KEY: runs --delete t0 on a terminal and answers its prompt.
answer() {
	expect -c "set timeout 60; spawn -noecho hub-relay --delete t0
	    expect {\[y/N\] }; send $1\r; expect eof; exit [lindex [wait] 3]"
}

@test "a deleted topic stays deleted after a failover, and its ids are not reused" {
	region 2 --shards 1
	hub-pub t0 --keep 1d
	seq 5 | hub-pub t0
	hub-pub t1 -m kept
	[ "$(delete -y t0)" = t0 ]
	stop h1 KILL
	stop h2 KILL
	start_hub h1
	run -66 hub-relay --list topic t0
	run -66 sub -s x --lag t0
	run -66 delete t0 -y
	sub -s x -c 0 t0
	[ "$(hub-relay --list retention t0)" = none ]
	hub-pub t0 -m again
	[ "$(sub --peek -o '%i %s\n' t0)" = '6 again' ]
	[ "$(sub -s x -c 1 t1)" = kept ]
}

# bats test_tags=store:local
@test "deleting needs a confirmation and the rights admin and subscribe" {
	local name
	region 1
	stop h1
	echo "127.0.0.1:* $(bk-bookied --keygen hub.key)" >client.peers
	cat >hub.peers <<-END
	user $(bk-bookied --keygen user.key) publish subscribe
	admin $(bk-bookied --keygen admin.key) admin subscribe=t1
	* plain
	END
	start_hub h1 --key-file hub.key --peers-file hub.peers
	run -64 setsid -w hub-relay --delete t0 </dev/null
	run -1 answer n
	[ "$(delete t0 -n)" = t0 ]
	for name in user admin; do
		run -77 delete t0 -y --key-file $name.key --peers-file client.peers
	done
	run -77 hub-relay --list subscriptions --key-file user.key --peers-file client.peers
	run -64 delete '' -y
	run -64 delete -y
	run -64 delete -y t0 t1
	run -64 delete t0 --wipe -y
	[ "$(sub -s x --lag t0)" -eq 0 ]
	delete t1 -y --key-file admin.key --peers-file client.peers
	run -0 answer y
	prints_nothing hub-relay --list topics
}

# bats test_tags=store:local
@test "subscribers are told of a deletion, and a pattern gets the topic's next messages" {
	local name
	region 1
	hub-pub t0 -m old
	start live hub-sub --seek start t0
	start evicted hub-sub -s x t0
	wait_until 60 has_connected 1
	start idle hub-sub -s idle t0
	start worker hub-sub -s w --shared t0
	start pattern hub-sub -s p --match 't?'
	wait_until 60 has_connected 4
	wait_until 60 test -s live.out
	suspend_process evicted
	start taker hub-sub -s x --force t0
	hub-pub t0 -m probe
	wait_until 60 grep -q probe taker.out
	delete t0 -y
	for name in live idle worker taker; do
		await $name
		[ "$status" -eq 66 ]
		grep -q 't0: the topic has been deleted' $name.log
		grep -q 'the subscription no longer exists' $name.log
	done
	hub-pub t0 -m new
	stop evicted KILL
	wait_until 60 grep -qx new pattern.out
	[ "$(hub-relay --list topic t0 | cut -f 1)" = p ]
}

# bats test_tags=store:local
@test "deleting a busy topic frees its space and leaks no message into new topics" {
	local i
	region 1 --shards 1
	seq -f '%01000g' 3000 | hub-pub t0
	bk-ledger list -o '%l\n' >before
	[ -s before ]
	# Each deletion also deletes the subscriptions.
	BK_LOSSY=1 PAUSE=0.001 TOPICS=1 begin_publisher a
	for i in {1..10}; do
		wait_until 60 hub-relay --list topic t0
		delete t0 -y
		hub-pub "new$i" --keep 1d
		hub-pub "new$i" -m "$i"
	done
	touch enough
	await a
	[ "$status" -eq 0 ]
	[ "$(sub --peek --match 'new*' | sort -n | xargs)" = "$(seq 10 | xargs)" ]
	bk-ledger compact
	stop h1
	bk-ledger list -o '%l\n' >after
	run -1 grep -Fxf before after
}

# bats test_tags=store:local
@test "the bytes of a deleted topic do not count as those of a retained topic" {
	region 1 --shards 1
	seq -f '%01000g' 900 | hub-pub t0
	bk-ledger list -o '%l\n' >before
	[ -s before ]
	delete t0 -y
	# These messages complete the index segment that began with those of t0.
	seq -f '%01000g' 150 | hub-pub t1
	bk-ledger compact
	bk-ledger list -o '%l\n' >after
	run -1 grep -Fxf before after
	sub -s x -c 150 t1 | cmp - <(seq -f '%01000g' 150)
}

# The hub gives a deleted topic's number to a new topic after two snapshots, and it
# writes a snapshot after each MiB.
# bats test_tags=store:local
@test "a new topic's retention rule does not keep the messages of a deleted topic" {
	local i
	region 1 --shards 1
	seq -f '%01000g' 12000 | hub-pub t0
	bk-ledger list -o '%l\n' >before
	[ -s before ]
	delete t0 -y
	hub-sub -s x -y --unsubscribe t1
	hub-sub -s y -y --unsubscribe t1
	for i in {1..4}; do
		seq -f '%01000g' 1200 | hub-pub --lossy t1
		hub-pub "new$i" --keep 1d
		hub-pub "new$i" -m "$i"
	done
	bk-ledger compact
	bk-ledger list -o '%l\n' >after
	run -1 grep -Fxf before after
	[ "$(sub --peek --match 'new*' | sort -n | xargs)" = '1 2 3 4' ]
}

link_regions() {
	two_regions
	start_region_hub ams h1 --peer "fra=$fra" --shards 1
	start_region_hub fra h1 --peer "ams=$ams" --shards 1
	in_region ams hub-sub -s x -c 0 t0
	in_region fra hub-sub -s x -c 0 t0 other
	wait_until 60 is_linked fra ams
}

# bats test_tags=slow,store:local
@test "another region gets every message of a topic that is deleted while in use" {
	link_regions
	TOPICS=1 in_region ams begin_publisher a
	wait_until 60 test -s a.1.acked
	in_region ams delete t0 -y
	in_region ams hub-pub other -m other
	touch enough
	await a
	[ "$status" -eq 0 ]
	in_region fra sub -s x -c "$(wc -l <a.1.acked)" -o '%t %s\n' t0 | cmp - a.1.acked
	[ "$(in_region fra sub -s x -c 1 other)" = other ]
}

# bats test_tags=slow,store:local
@test "a topic is not deleted while an unreachable region lacks its messages" {
	link_regions
	stop fra-h1
	in_region ams hub-pub t0 -m one
	run -75 in_region ams delete t0 -y
	[[ $output = *'another region has yet to receive'* ]]
	[ "$(in_region ams sub -s x --lag t0)" -eq 1 ]
	start_region_hub fra h1 --peer "ams=$ams"
	wait_until 60 is_linked fra ams
	in_region ams delete t0 -y
	[ "$(in_region fra sub -s x -c 1 t0)" = one ]
}

@test "an Apache hub can neither delete a topic nor list the subscriptions" {
	start apache env -C "$top" apache-hubs
	wait_until 60 test -s apache.out
	run -76 hub-relay --hub "$(<apache.out)" --delete -y t
	[[ $output = *'does not support --delete'* ]]
	run -76 hub-relay --hub "$(<apache.out)" --list subscriptions
	[[ $output = *'does not support --list subscriptions'* ]]
}
