#!/usr/bin/env bats
# bk-ledger restore: what comes back, which clusters it accepts, and interruptions.
# stores: local zk
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage

# Prints all that the next case stores.
everything() {
	entries_of plain striped dated empty 777
	entries_of --password-file password hmac
	entries_of --seal key sealed
	bk-read --raw large | cksum
	bk-ledger list -o '%l %e %L\n'
	bk-ledger show -J plain striped empty
}

@test "all kinds of ledgers keep their ids, entries, times and settings" {
	new_cluster
	start_bookies 3
	bk-ledger keygen key
	install -m 600 <(echo secret) password
	seq 100000 | bk-add --roll-size 100k plain
	bk-add plain </dev/null
	bk-ledger set --keep-time 30d --keep-size 1G plain
	bk-ledger truncate -y --count 5 plain
	seq 30000 | bk-add -E 3 -W 2 -A 2 striped
	seq 30000 | bk-add --digest hmac --password-file password hmac
	seq 30000 | bk-add --seal key sealed
	seq -f '%.0f text' 1600000000 1600009999 | bk-add --line-time dated
	head -c 6000000 /dev/urandom | bk-add --raw=4M large
	bk-ledger create empty
	bk-ledger create --id 777
	bk-add -m alone 777
	bk-read --cursor cursor plain >seen
	everything >before
	bk-ledger backup saved
	replace_cluster 4
	run -0 bk-ledger restore saved
	[ -z "$output" ]
	everything | cmp - before
	bk-ledger check --deep
	bk-add -m next plain
	[ "$(bk-read --cursor cursor plain)" = next ]
}

@test "accepted losses remain gaps, and word indexes are left out" {
	single_copy_cluster
	seq 100000 | bk-add app
	seq 2 | xargs -n 1 bk-add forced -m
	bk-ledger delete -y --force "$(bk-ledger list -o '%l\n' forced | sed -n 1p)"
	corrupt b1 49999
	run -1 bk-ledger backup saved
	run -1 bk-ledger restore -n saved
	give_up "$(bk-ledger list -o %l app)"
	seq -f "line%g $(printf %60000s '')" 1200 | bk-add indexed
	bk-ledger index indexed
	bk-ledger logs -J indexed | jq -e '.indexed > 0'
	run -0 bk-ledger backup saved
	[[ $output = *'log forced lists ledger'*'the same gap' ]]
	run -1 sh -c 'bk-read app >before'
	replace_cluster 1
	bk-ledger restore saved
	run -1 sh -c 'bk-read app >after'
	cmp before after
	[ "$(bk-ledger list | wc -l)" -eq 3 ]
	[ "$(bk-read -o %e --find line700 indexed)" = 699 ]
}

@test "a smaller cluster lowers the quorum, but a bookie that is down does not" {
	new_cluster
	start_bookies 3
	seq 100 | bk-add -E 3 -W 3 -A 2 app
	bk-ledger backup saved
	replace_cluster 3
	stop b3
	run -69 bk-ledger restore saved
	run -1 tree-check "$BK_CLUSTER" get -bk/restoring
	start_bookie b3
	bk-ledger restore saved
	bk-read --bookie "127.0.0.1:${port[b3]}" app | cmp - <(seq 100)
	replace_cluster 1
	run -0 bk-ledger restore saved
	[[ $output = *'1 ledger(s) have fewer copies'*'quorum of 1 log(s) was lowered'* ]]
	bk-add -m 101 app
	bk-read app | cmp - <(seq 101)
}

# bats test_tags=quick
@test "a cluster that is in use is refused, until it has been emptied" {
	single_copy_cluster
	seq 10 | bk-add app
	bk-ledger backup saved
	replace_cluster 1
	bk-add -m 20 other
	seq 21 90 >file
	start shipper bk-ship --plain -F other file
	start_hub h1
	wait_until 60 eval 'bk-read other | grep -qx 90'
	wait_until 60 sh -c 'bk-ledger restore saved 2>&1 | grep -q "stop the shipper other@"'
	run -73 bk-ledger restore saved
	[[ $output = *"stop hub-relay (process ${pid[h1]} "*'has data (1 log(s)'* ]]
	stop shipper
	stop h1
	bk-add -m 'still writable' other
	bk-ledger delete -y other
	# The deleted ledger has the same id as the saved one.
	run -73 bk-ledger restore saved
	[[ $output = *"'bk-ledger compact'" ]]
	bk-ledger compact
	bk-ledger restore saved
	stop b1
	start_bookie b1
	bk-ledger compact
	bk-read app | cmp - <(seq 10)
	bk-ledger check --deep
	run -73 bk-ledger restore saved
}

@test "a damaged backup leaves the cluster unchanged, and an older one can be chosen" {
	single_copy_cluster
	bk-add -m 1 app
	bk-ledger backup saved
	seq 2 3 | bk-add app
	bk-ledger backup saved
	rm saved/ledgers/*-2.bk
	replace_cluster 1
	run -65 bk-ledger restore saved
	run -66 bk-ledger restore --from yesterday saved
	bk-ledger restore --from saved/manifests/000001-* saved
	[ "$(bk-read app)" = 1 ]
}

refuses_writers() {
	run -75 bk-add -m x app
	[[ $output = *'is being restored'* ]]
	run -75 bk-add -m x new
	run -75 bk-ledger create
	run -75 bk-ledger create --id 5000
	run -75 bk-ledger backup other
	run -75 timeout 60 hub-relay --listen 127.0.0.1:0
	run -1 bk-ledger status
	[[ $output = *'a restore has not finished'* ]]
	run -73 bk-ledger restore --from saved/manifests/000001-* saved
}

# bats test_tags=store:local
@test "a restore can be killed at each change of the metadata, and refuses writers meanwhile" {
	local n interrupted=0
	one_shard
	bk-ledger backup saved
	seq 2000 | bk-add --roll-size 5k app
	hub-sub -s worker -c 0 jobs
	hub-pub -m job jobs
	bk-ledger backup saved
	for ((n = 1; ; n++)); do
		replace_cluster 1
		! killed_at fdatasync $n bk-ledger restore saved || break
		if tree-check "$BK_CLUSTER" get -bk/restoring; then
			refuses_writers
			interrupted=$((interrupted + 1))
			# A ledger that is closed by mistake must not pass for a finished one.
			bk-ledger list -o '%l\n' | xargs -r bk-ledger recover
			bk-ledger restore saved
		elif prints_nothing bk-ledger list; then
			bk-ledger restore saved
		fi
		bk-read app | cmp - <(seq 2000)
		start_hub h1
		[ "$(hub-sub -s worker --attach --drain jobs)" = job ]
	done
	[ $interrupted -ge 5 ]
}

# bats test_tags=quick
@test "a restore that another one has superseded changes nothing" {
	new_cluster
	start_bookies 2
	seq 20 | bk-add -E 2 -W 2 -A 2 --roll-size 1 app
	bk-ledger backup saved
	instance=$(instance_id)
	replace_cluster 2
	mark_interrupted saved "$instance"
	# The first run waits for this bookie.
	stop b2
	start first bk-ledger restore saved
	wait_until 60 is_resumed
	suspend_process first
	start_bookie b2
	bk-ledger restore saved
	bk-ledger delete -y app
	stop first CONT
	[ "$status" -eq 75 ]
	run -1 grep 'refuses writers' first.log
	prints_nothing bk-ledger list
}

@test "the user decides about entries that have outlived their age limit" {
	single_copy_cluster
	bk-ledger create --keep-time 30d app
	seq 2 | xargs -n 1 bk-add app -m
	bk-ledger backup saved
	replace_cluster 1
	with_clock +29d bk-ledger restore saved
	replace_cluster 1
	run -64 with_clock +31d bk-ledger restore saved
	[[ $output = *'such as app'*'--age-limits keep'* ]]
	run -0 with_clock +31d bk-ledger restore --age-limits drop saved
	bk-ledger show -J app | jq -e '.keep_time_ms == 0'
	cut -d"'" -f2 <<<"$output" | sh -e
	bk-ledger show -J app | jq -e '.keep_time_ms == 2592000000'
	replace_cluster 1
	with_clock +31d bk-ledger restore --age-limits keep saved
	bk-ledger show -J app | jq -e '.keep_time_ms == 2592000000'
}

# bats test_tags=store:zk,slow
@test "a backup across a slow link warns of its window, and restores into another store" {
	local i far
	single_copy_cluster
	start_hub h1 --shards 2
	hub-sub -s worker -c 0 --match 'q.*'
	for i in {1..8}; do hub-pub -m job "q.$i"; done
	far=$(free_port)
	start link wan -d 650 "$far" "${ZK#*:}"
	wait_until 60 test -s link.out
	run -0 bk-ledger backup --cluster "${BK_CLUSTER/$ZK/127.0.0.1:$far}" saved
	[[ $output = *'seconds apart; a job that moved'* ]]
	store=local replace_cluster 1
	bk-ledger restore saved
	start_hub h1
	[ "$(hub-sub -s worker -c 8 --match 'q.*' | grep -c job)" -eq 8 ]
}
