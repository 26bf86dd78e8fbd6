#!/usr/bin/env bats
# After a restore, old jobs keep their keys, and new jobs get keys that no job has had.
# stores: local
# files: in memory

# shellcheck disable=SC2016 # the commands expand their own variables
load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage

# restore_from DIR: replaces the cluster with the backup, and starts a hub.
restore_from() {
	replace_cluster 1
	bk-ledger restore "$1"
	start_hub h1
}

# publish TOPIC NAME COUNT: publishes jobs whose bodies begin with the name.
publish() {
	hub-sub -s worker -c 0 "$1"
	seq -f "$2-%g" "$3" | hub-pub "$1"
}

# work TOPIC...: finishes the waiting jobs, and adds their keys and bodies to "seen".
work() {
	hub-sub -s worker --drain -o '%K %s\n' "$@" >>seen
}

# keys_match COUNT: that many jobs were seen, each under one key of its own.
keys_match() {
	[ "$(sort -u seen | wc -l)" -eq "$1" ]
	[ "$(cut -d ' ' -f 1 seen | sort -u | wc -l)" -eq "$1" ]
	[ "$(cut -d ' ' -f 2 seen | sort -u | wc -l)" -eq "$1" ]
}

@test "job keys stay unique over two restores of a backup, and a restore of their backup" {
	local round
	one_shard
	publish orders saved 3
	bk-ledger backup first
	for round in lost once twice; do
		[ $round = lost ] || restore_from first
		publish orders $round 200
		publish unsaved $round-other 2
		[ $round != twice ] || bk-ledger backup second
		publish orders $round-late 1
		work orders unsaved
	done
	restore_from second
	publish orders last 1
	work orders unsaved
	[ "$(grep -c ' saved-1$' seen)" -eq 4 ]
	[ "$(grep -c ' twice-200$' seen)" -eq 2 ]
	keys_match $((3 + 3 * 203 + 1))
}

@test "job keys stay unique if each restore and hub starts at the same time of day" {
	local round
	one_shard
	hub-sub -s worker -c 0 orders
	bk-ledger backup saved
	for round in once twice; do
		replace_cluster 1
		with_clock '@2020-01-01 00:00:00' bk-ledger restore saved
		with_clock '@2020-01-01 00:00:00' start_hub h1
		publish orders $round 2
		work orders
	done
	keys_match 4
}

@test "job keys stay unique if the backup has no hub data" {
	local round
	single_copy_cluster
	bk-add -m line app
	bk-ledger backup saved
	for round in lost once twice used; do
		if [ $round != lost ]; then
			replace_cluster 1
			# This hub leaves a region without any topic.
			[ $round != used ] || start_hub h1
			[ $round != used ] || stop h1
			prints_nothing bk-ledger restore saved
		fi
		start_hub h1
		publish orders $round 2
		work orders
	done
	keys_match 8
}

# bats test_tags=quick
@test "delayed jobs keep their keys through a restore, and share none with other jobs" {
	local round
	one_shard
	hub-sub -s worker -c 0 orders
	seq -f delayed-%g 3 | hub-pub --delay 3s orders
	bk-ledger backup saved
	for round in 1 2; do
		[ $round = 1 ] || restore_from saved
		publish orders plain$round $round
		hub-pub --delay 1ms -m later$round orders
		timeout 60 hub-sub -s worker -c $((round + 4)) -o '%K %s\n' orders >>seen
	done
	keys_match 8
}

# reject: makes dead letters of the waiting jobs, and adds their keys to "seen".
reject() {
	hub-sub -s worker --drain --dead-letter dead "$@" orders -- \
	    sh -c 'echo "$HUB_JOB_KEY $(cat)" >>seen; exit 65'
}

@test "dead letters and requeued jobs keep the key from before or after a restore" {
	one_shard
	publish orders buried 1
	reject
	publish orders waiting 1
	bk-ledger backup first
	publish orders lost 1
	reject
	restore_from first
	publish orders new 1
	reject --shared
	bk-ledger backup second
	restore_from second
	for _ in 1 2; do
		hub-sub -s dead-letter --peek -o '%K %s\n' dead >>seen
		hub-sub --requeue all dead
		reject
	done
	[ "$(grep -c ' new-1$' seen)" -eq 5 ]
	keys_match 4
}

@test "a delayed job keeps its key and its first id when it is encrypted, fails and is requeued" {
	local seal=(--seal key)
	one_shard
	bk-ledger keygen key
	hub-sub -s worker -c 0 "${seal[@]}" orders
	hub-pub --delay 1ms -H a=b -m delayed "${seal[@]}" orders
	wait_until 60 eval '[ "$(hub-sub -s worker --lag orders)" = 1 ]'
	timeout 60 hub-sub -s worker -c 1 --peek -J "${seal[@]}" orders |
	    jq -e '.id == 1 and (has("first_id") | not)'
	for _ in 1 2; do
		hub-sub -s worker --drain --dead-letter dead "${seal[@]}" orders -- \
		    sh -c 'echo "$HUB_JOB_KEY $HUB_FIRST_ID" >>seen; exit 65'
		hub-sub -s dead-letter --list -o '%K %O\n' dead >>seen
		hub-sub --requeue all "${seal[@]}" dead
	done
	[ "$(cut -d ' ' -f 2 seen | xargs)" = '1 1 1 1' ]
	keys_match 1
}

@test "a delayed job whose headers leave no space for a key id is delivered unchanged" {
	one_shard
	hub-sub -s worker -c 0 orders
	hub-pub --delay 1ms -H "a=$(printf %065505d 0)" -m delayed orders
	timeout 60 hub-sub -s worker -c 1 -o '%K %h' orders | grep -q '^orders:1\..*a=0\{20000\}'
}

@test "hub-relay --restored keeps job keys unique after a restore of the disks" {
	one_shard
	hub-sub -s worker -c 0 orders
	stop h1
	stop b1
	tar cf disks.tar cluster b1
	start_bookie b1
	start_hub h1
	publish orders lost 1
	work orders
	stop h1
	stop b1
	rm -r cluster b1
	tar xf disks.tar
	start_bookie b1
	start_hub h1 --restored
	publish orders new 1
	work orders
	keys_match 2
}
