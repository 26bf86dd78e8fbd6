#!/usr/bin/env bats
# Hubs and their clients report corrupt entries, and continue after the operator
# has accepted the loss with "bk-ledger recover --lose-entries".
# stores: local zk
# limit: 600 s
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/regions

# The header of the index record of index segment 2, which starts in ledger 1.
SECOND_INDEX='\x01\0\0\0\0\0\0\x02\0\0\0\x01\0\0\0.\0\0..\0[\x10-\x20]'

@test "a subscriber reports a damaged message, then the gap, and continues, even with -q" {
	one_shard
	hub-sub -s a -c 0 t
	publish_numbered t 1 4000
	stop h1
	corrupt b1 line0000500
	start_hub h1
	start sub hub-sub -q -s a -o '%i\n' t
	await_text sub.log "t: message [0-9]* cannot be read: .*check --deep"
	give_up "$(sed -n "s/.*check --deep \([0-9]*\)'/\1/p" sub.log)"
	accounts_for sub 4000
	[ "$(wc -l <sub.out)" -gt 3900 ]
	grep -q 'topic t: skipping message ids .* are lost' h1.log
}

# bats test_tags=ci
@test "a publisher reports a damaged shard and continues; ids are not reused" {
	one_shard
	hub-sub -s a -c 0 t other
	hub-pub -m before t
	publish_large t ROTTEN
	hub-pub -m healthy other
	crash_hub
	corrupt b1 ROTTEN
	start_hub h1
	start pub hub-pub -m new other
	await_text pub.log 'shard 0: cannot be served: ledger .*check --deep'
	give_up
	await pub
	[ "$status" -eq 0 ]
	grep -q 'entries .* are lost' h1.log
	run -0 --separate-stderr hub-sub -s a -c 2 -o '%i %s\n' other
	[ "$output" = $'1 healthy\n2 new' ]
	[ -z "$(said)" ]

	stop h1
	start_hub h1
	run -0 --separate-stderr timeout 60 hub-sub -s a --peek t
	[ "$output" = before ]
	[[ $stderr == *'ids 2 to '*' are lost'* ]]
	[ "$(hub-pub -o '%i\n' -m after t)" -gt 2 ]
	[ "$(hub-sub -s a -c 2 t)" = $'before\nafter' ]
}

@test "a lost index record hides no intact message" {
	one_shard
	hub-sub -s a -c 0 t rare
	hub-pub -m first rare
	publish_numbered t 1 1700
	publish_large rare second
	publish_numbered t 1701 5000
	stop h1
	corrupt b1 "$SECOND_INDEX"
	give_up
	start_hub h1
	start sub hub-sub -s a -o '%i\n' t
	accounts_for sub 5000
	[ "$(wc -l <sub.out)" -gt 4900 ]
	[ "$(timeout 60 hub-sub -s a -c 2 -o '%i ' rare)" = '1 2 ' ]
}

@test "a lost snapshot is rebuilt from an earlier one" {
	one_shard
	hub-sub -s a -c 0 t
	publish_numbered t 1 3000
	hub-sub -s a -c 10 t >/dev/null
	hub-sub -s a -c 0 NEWEST
	publish_large NEWEST kept
	stop h1
	corrupt b1 '.*\KNEWEST'
	give_up
	start_hub h1
	timeout 60 hub-sub -s a --attach -c 2990 t | cmp - <(numbered 11 3000)
	[ "$(timeout 60 hub-sub -s a --attach -c 1 -o %i NEWEST)" = 1 ]
}

# bats test_tags=ci
@test "a snapshot that lost its last piece leaves the count of subscriptions right" {
	one_shard
	# The names fill more than one piece of the only snapshot.
	head -c 200000 /dev/urandom | od -An -v -tx1 -w450 | tr -d ' ' >topics
	echo NEWEST >>topics
	xargs -s 1000000 hub-sub -s a -c 0 <topics
	stop h1
	corrupt b1 '.*\KNEWEST'
	give_up
	start_hub h1
	hub-pub -m new NEWEST
	run -0 hub-relay --list subscriptions
	[ "${#lines[@]}" -gt 400 ]
	kill -USR1 "${pid[h1]}"
	wait_until 60 grep -q '^{.*}$' h1.log
	[ "$(grep '^{' h1.log | jq .subscriptions)" = "${#lines[@]}" ]
}

@test "without any snapshot, the log is replayed across a lost index record" {
	one_shard
	hub-sub -s a -c 0 TOPIC
	publish_large TOPIC first
	publish_numbered TOPIC 2 5000
	publish_large TOPIC last
	stop h1
	# The index record comes first, because a snapshot may share its extent.
	corrupt b1 "$SECOND_INDEX"
	corrupt b1 "(?:^.*?TOPIC.*?)?\\KTOPIC"
	give_up
	start_hub h1
	hub-pub -o '%i\n' -m new TOPIC >id
	start sub hub-sub -s a --attach -o '%i\n' TOPIC
	accounts_for sub "$(cat id)"
	[ "$(wc -l <sub.out)" -gt 4500 ]
}

@test "after a topic record is lost, messages go to lost+found and the subscriber resumes" {
	one_shard
	hub-sub -s a -c 0 ROTTEN
	start sub hub-sub -s a -o '%i\n' ROTTEN
	publish_large ROTTEN survivor
	await_text sub.out '^1$'
	suspend_process sub
	crash_hub
	corrupt b1 ROTTEN
	give_up
	start_hub h1
	# While the killed hub is still listed, h1 can be ready without the shard.
	await_text h1.log 'so the topic was renamed'
	local found id
	found=$(sed -n "s/.*'hub-sub -s lost+found \(.*\)'/\1/p" h1.log)
	[[ $(timeout 60 hub-sub -s lost+found -c 1 "$found") == survivor* ]]
	stop h1
	start_hub h1
	id=$(hub-pub --lossy -o %i -m new ROTTEN)
	[ "$id" -gt 1 ]
	kill -CONT "${pid[sub]}"
	await_text sub.out "^$id\$"
	grep -q 'subscription not found: it may have been stored in' sub.log
}

@test "a lost subscription record is rebuilt from a later acknowledgement" {
	one_shard
	hub-sub -s a -c 0 t
	publish_large t one
	hub-sub -s ROTTEN -c 0 t
	publish_large t two
	hub-pub -m three t
	hub-sub -s ROTTEN -c 1 t >/dev/null
	crash_hub
	corrupt b1 '^.*?\KROTTEN'
	give_up
	start_hub h1
	[ "$(timeout 60 hub-sub -s ROTTEN --attach -c 1 t)" = three ]
}

@test "a shard is served after its newest ledger was deleted by force" {
	one_shard
	hub-sub -s a -c 0 t
	hub-pub -m kept t
	stop h1
	start_hub h1
	hub-pub -m deleted t
	stop h1
	bk-ledger list -o '%l\n' | tail -n 1 | bk-ledger delete -y --force -
	start_hub h1
	hub-pub -m new t
	run -0 --separate-stderr timeout 60 hub-sub -s a -c 2 t
	[ "$output" = $'kept\nnew' ]
	[[ $stderr == *'ids 2 to '*' are lost'* ]]
}

# bats test_tags=slow
@test "compaction reclaims ledgers that have lost messages and a lost index record" {
	one_shard
	hub-sub -s a -c 0 t
	publish_numbered t 1 3000
	local first from
	first=$(bk-ledger list -o '%l\n' | head -n 1)
	# Compaction needs four closed ledgers, so it cannot precede the damage.
	for from in 3001 5001 7001; do
		stop h1
		start_hub h1
		publish_numbered t "$from" $((from + 1999))
	done
	publish_large t last
	stop h1
	shard_has_version 1
	corrupt b1 "line0000500|$SECOND_INDEX"
	give_up
	start_hub h1
	BK_LOSSY=1 publish_numbered filler 1 6000
	wait_until 120 ledger_is_deleted "$first"
	shard_has_version 2
	start sub hub-sub -s a -o '%i\n' t
	accounts_for sub 9001
	[ "$(wc -l <sub.out)" -gt 8700 ]
}

# bats test_tags=slow
@test "a remote region reports the damage, then the gap, and replicates the rest" {
	two_regions
	start_region_hub ams h1 --peer "fra=$fra"
	start_region_hub fra h1 --peer "ams=$ams"
	in_region fra hub-sub -s a -c 0 t
	stop fra-h1
	in_region ams hub-pub -m before t
	in_region ams publish_large t ROTTEN
	in_region ams hub-pub -m after t
	stop ams-h1
	in_region ams corrupt ams-b ROTTEN
	start_region_hub ams h1 --peer "fra=$fra"
	start_region_hub fra h1 --peer "ams=$ams"
	in_region fra start sub hub-sub -s a t
	await_text fra-h1.log \
	    'region ams: cannot replicate from that region: ledger .*check --deep'
	await_text sub.out before
	in_region ams give_up
	await_text sub.out after
	[ "$(cat sub.out)" = $'before\nafter' ]
	grep -q 'region ams lost or discarded messages' sub.log
	grep -q 'region fra: .* entries were lost' ams-h1.log
}

# bats test_tags=ci
@test "damaged shard metadata is reported to clients, and --wipe removes it" {
	one_shard
	hub-pub --lossy -m one t
	stop h1
	tree-check "$BK_CLUSTER" corrupt -bk/shards/00000
	run -76 bk-ledger check
	[[ $output == *'shard 0: unreadable metadata'* ]]
	start_hub h1
	start pub hub-pub -m two t
	await_text pub.log 'shard 0: cannot be served: unreadable metadata'
	stop pub KILL
	stop h1
	hub-relay --wipe -y
	start_hub h1
	hub-pub --lossy -m three t
}
