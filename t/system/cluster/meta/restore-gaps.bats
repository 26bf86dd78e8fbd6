#!/usr/bin/env bats
# A restore reports the data that it cannot bring back.
# stores: local zk

load ../../../lib/shell/common

add() {
	bk-add -E 1 -W 1 -A 1 "$@"
}

@test "an empty store refuses a truncated dump, and no ledger is deleted" {
	local n
	new_cluster
	start_bookie b1
	add -m one a
	add -m two b
	bk-ledger dump >saved
	stop b1
	export BK_CLUSTER=local:$dir/restored
	run -0 bk-ledger load </dev/null
	[[ $output = *'the dump is empty'* ]]
	bk-ledger dump >empty
	for ((n = 1; n < $(wc -l <saved); n++)); do
		run -65 bk-ledger load < <(head -n $n saved)
		[[ $output = *"only $n of $(wc -l <saved) lines"* ]]
	done
	run -65 bk-ledger load < <(head -c -5 saved)
	run -65 bk-ledger load < <(head -c 4096 /dev/zero)
	run -65 bk-ledger load -n < <(head -n 3 saved)
	bk-ledger dump | cmp - empty
	# A dump without a line count is accepted.
	sed '1s/\t[0-9]*\t/\t-\t/' saved | bk-ledger load
	start_bookie b1
	[ "$(bk-read b)" = two ]
}

@test "a live cluster loads a filtered dump with a warning" {
	new_cluster
	start_bookie b1
	add -m one a
	bk-ledger dump >saved
	bk-ledger delete -y a
	run -0 bk-ledger load < <(grep -v ^cookie saved)
	[[ $output = *'unless you filtered it'* ]]
	[ "$(bk-read a)" = one ]
}

@test "load names a truncated log that it cannot restore, and loads the rest" {
	new_cluster
	start_bookie b1
	add -m one a
	add -m two a
	add -m other b
	bk-ledger dump >saved
	bk-ledger truncate -y --count 1 a
	bk-ledger delete -y b
	run -73 bk-ledger load <saved
	[[ $output = *'named log a was not restored: it was truncated'* ]]
	[ "$(bk-read a)" = two ]
	[ "$(bk-read b)" = other ]
	id=$(bk-ledger list | grep 'a$' | grep -vxF "$(bk-ledger list a)" | cut -f 1)
	[ "$(bk-read "$id")" = one ]
	bk-ledger delete -y "$id"
}

@test "check reports an open ledger without entries only after a restore" {
	local id
	new_cluster
	start_bookies 3
	start_hub h1 --shards 4
	hub-sub -s billing -c 0 orders
	stop h1 KILL
	id=$(bk-ledger create)
	bk-ledger check --deep
	bk-ledger dump >saved
	bk-ledger load <saved
	run -0 bk-ledger check
	[ -z "$output" ]
	bk-ledger cluster restored
	bk-ledger create
	run --separate-stderr -0 bk-ledger check
	[ "${#stderr_lines[@]}" -eq 1 ]
	[[ $stderr = *"ledger $id: restored from a backup as an open ledger"* ]]
	bk-ledger close "$id"
	run -0 bk-ledger check --deep
	[ -z "$output" ]
	bk-read "$id"
}

# restore_collected: restores a dump in which the hub's ledger $id is open,
# after the bookies have garbage-collected that ledger.
restore_collected() {
	new_cluster
	start_bookies 3
	start_hub h1 --shards 1
	hub-sub -s billing -c 0 orders
	seq 3 | hub-pub orders
	stop h1 KILL
	bk-ledger dump >saved
	id=$(awk '$1 == "ledger" { print $2 }' saved)
	bk-ledger delete -y --force "$id"
	bk-ledger compact
	bk-ledger compact
	bk-ledger load <saved
}

@test "check reports a collected open ledger, and its remedy records the gap" {
	restore_collected
	bk-ledger load <saved
	bk-ledger dump | cmp - saved
	run -1 bk-ledger check
	[[ $output = *"recover --lose-entries $id"* ]]
	run --separate-stderr -0 bk-ledger recover --lose-entries -y "$id"
	[ "$output" = "$id"$'\t0-\tlost' ]
	bk-ledger check --deep
	start_hub h1
	run -0 hub-sub -s billing -c 0 orders
	[[ $output = *'subscription not found: it may have been stored in'* ]]
	hub-pub -m new orders
	[ "$(hub-sub -s billing -c 1 orders)" = new ]
}

@test "a hub warns when it recovers a collected ledger as empty" {
	restore_collected
	start_hub h1
	hub-sub -s billing -c 0 orders
	hub-pub -m new orders
	grep "ledger $id: restored from a backup and closed as empty" h1.log
	# Recording the loss afterwards keeps the newer messages.
	bk-ledger recover --lose-entries -y "$id"
	stop h1 KILL
	start_hub h1
	[ "$(hub-sub -s billing -c 1 orders)" = new ]
}

@test "an empty store refuses a dump of damaged metadata until its count is removed" {
	new_cluster
	start_bookie b1
	add -m one a
	id=$(bk-ledger dump | awk '$1 == "chain" { print $2 }')
	add -m two b
	tree-check "$BK_CLUSTER" corrupt "-bk/chains/$id"
	run -76 sh -c 'bk-ledger dump >saved'
	stop b1
	export BK_CLUSTER=local:$dir/restored
	run -65 bk-ledger load <saved
	sed '1s/\t[0-9]*\t/\t-\t/' saved | bk-ledger load
	start_bookie b1
	[ "$(bk-read b)" = two ]
}

@test "load skips a last line that is cut between base64 groups" {
	new_cluster
	start_bookie b1
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	bk-ledger dump | grep ^ledger >saved
	bk-ledger delete -y --force "$id"
	run -65 bk-ledger load < <(head -c -5 saved)
	run -66 bk-ledger show "$id"
}

@test "--lose-entries NAME gives up an empty restored ledger only while it is open" {
	new_cluster
	start_bookie b1
	mkfifo pipe
	exec 7<>pipe
	for name in a b; do
		echo one >&7
		start "$name" bk-add -E 1 -W 1 -A 1 -T "$name" pipe
		wait_until 60 test -s "$name.out"
		stop "$name" KILL
	done
	a=$(bk-ledger list -o '%l\n' a)
	b=$(bk-ledger list -o '%l\n' b)
	bk-ledger dump >saved
	bk-ledger delete -y --force "$a" "$b"
	bk-ledger compact
	bk-ledger compact
	bk-ledger load <saved
	bk-ledger close "$a"
	run --separate-stderr -0 bk-ledger recover --fence --lose-entries -y a b
	[ "$output" = "$b"$'\t0-\tlost' ]
	run --separate-stderr -0 bk-ledger recover --lose-entries -y "$a"
	[ "$output" = "$a"$'\t0-\tlost' ]
}

@test "load accepts a complete ledger record without a final newline" {
	new_cluster
	start_bookie b1
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	bk-add -m one "$id"
	printf %s "$(bk-ledger dump)" >saved
	stop b1
	export BK_CLUSTER=local:$dir/restored
	bk-ledger load <saved
	start_bookie b1
	[ "$(bk-read "$id")" = one ]
}

# Restores a dump of the log "app" that lists b1 and b2. After the dump, b3
# replaced b1, so that b1 has 5 of the 1000 entries.
restore_old_ensemble() {
	new_cluster
	start_bookies 2
	mkfifo pipe
	start writer bk-add -E 2 -W 2 -A 2 -T app pipe
	exec 7>pipe
	seq 5 >&7
	wait_until 60 grep -qx 5 writer.out
	start_bookie b3 7>&-
	bk-ledger dump >saved
	stop b1
	seq 6 1000 >&7
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
	stop b2
	stop b3
	export BK_CLUSTER=local:$dir/restored
	bk-ledger load <saved
	start_bookie b1
	start_bookie b3
}

# bats test_tags=store:local,slow
@test "a replaced bookie cannot decide where a restored ledger ends" {
	restore_old_ensemble
	run -75 bk-ledger close app
	run -1 bk-ledger check
	[[ $output = *'start these bookies, or if their disks are lost, give up'* ]]
	start_bookie b2
	bk-ledger close app
	bk-read app | cmp - <(seq 1000)
}

# bats test_tags=store:local,slow
@test "--lose-entries closes a restored ledger whose bookie is lost, with a gap" {
	restore_old_ensemble
	bk-ledger recover --lose-entries -y app
	run --separate-stderr -1 bk-read -q app
	[ "$output" = "$(seq 5)" ]
	[[ $stderr = *'from 5 on were given up as lost'* ]]
}

@test "a reader reports the unconfirmed entries of a restored ledger" {
	new_cluster
	start_bookie b1
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	bk-ledger dump >saved
	bk-add -m one "$id"
	bk-ledger delete -y "$id"
	bk-ledger load <saved
	run --separate-stderr bk-read "$id"
	# A writer that is slow to close has confirmed the entry to its bookie.
	[[ $status:$output = 0:one || $status:$stderr = 1:*"bk-ledger close $id"* ]]
	start follower bk-read -f "$id"
	wait_until 30 grep -q "bk-ledger close $id" follower.log
	bk-ledger close "$id"
	await follower
	[ "$status" -eq 0 ]
	[ "$(cat follower.out)" = one ]
	run -0 bk-read "$id"
	[ "$output" = one ]
}

# bats test_tags=slow
@test "recovery reports a hole in a restored striped ledger instead of ending there" {
	new_cluster
	start_bookies 2
	id=$(bk-ledger create -E 2 -W 1 -A 1)
	first=b1
	[[ $(bk-ledger list -o '%b') = *:${port[b1]},* ]] || first=b2
	mkfifo pipe
	start writer bk-add -T "$id" pipe
	exec 7>pipe
	seq 2 >&7
	wait_until 60 grep -qx 2 writer.out
	# No listed bookie stores the third entry, as if a replacement had taken it.
	suspend_process $first
	printf '%s\n' missing survivor >&7
	wait_until 60 grep -rq survivor b1/journal b2/journal
	stop writer KILL
	stop $first KILL
	bk-ledger cluster restored
	start_bookie $first
	run -75 bk-ledger close "$id"
	[[ $output = *"recover --lose-entries $id"* ]]
	# The killed bookie's session expires about now, which unlists it briefly.
	! grep -q 'still registered by an earlier session' $first.log ||
	    wait_until 60 grep -q 'registered in the metadata store' $first.log
	bk-ledger recover --lose-entries -y "$id"
	run --separate-stderr -1 bk-read "$id"
	[ "$output" = $'1\n2\nsurvivor' ]
}

@test "a restored empty ledger becomes an ordinary one when a writer claims it" {
	new_cluster
	start_bookie b1
	id=$(bk-ledger create -E 1 -W 1 -A 1)
	bk-ledger cluster restored
	mkfifo pipe
	start writer bk-add -T "$id" pipe
	exec 7>pipe
	echo one >&7
	wait_until 60 test -s writer.out
	run -0 bk-read -f -c 1 "$id"
	[ "$output" = one ]
	[[ $(bk-ledger show "$id") != *bk.restored* ]]
}

@test "load refuses a truncated ledger record in Apache's text format" {
	new_cluster
	start_bookie b1
	record=$(printf '%s\n' $'BookieMetadataFormatVersion\t2' 'quorumSize: 1' \
	    'ensembleSize: 1' 'length: 10' 'lastEntryId: 9' 'state: CLOSED' \
	    'segment { ensembleMember: "a" firstEntryId: 0 }  ' \
	    'segment { ensembleMember: "b" firstEntryId: 5 }' | base64 -w 0)
	for ((n = 160; n < ${#record}; n += 4)); do
		run -65 bk-ledger load < <(printf 'ledger\t7\t%s' "${record:0:n}")
	done
	printf 'ledger\t7\t%s\n' "$record" | bk-ledger load
}

@test "a log with retention reads after an older dump is restored" {
	new_cluster
	start_bookie b1
	add -m 1 plain
	add -m 2 plain
	for n in 1 2 3; do add -m $n app; done
	bk-ledger set -y --keep-count 4 app
	mkfifo pipe
	exec 7<>pipe
	start writer sh -c 'exec bk-add -E 1 -W 1 -A 1 -o "%s\n" app <pipe 7>&-'
	echo 4 >&7
	wait_until 30 grep -qx 4 writer.out
	bk-ledger dump >saved
	echo 5 >&7
	exec 7>&-
	await writer
	for n in 6 7; do add -m $n app; done
	bk-ledger truncate -y --count 1 plain
	bk-ledger compact
	stop b1
	export BK_CLUSTER=local:$dir/restored
	bk-ledger load <saved
	bk-ledger load <saved
	bk-ledger dump | cmp - saved
	start_bookie b1
	run -0 --separate-stderr bk-read app
	[ "$output" = "$(seq 3 5)" ]
	[[ $stderr = *'expired or were deleted after the metadata was backed up'* ]]
	[ "$(bk-read -n 10 app)" = "$(seq 3 5)" ]
	[ "$(bk-read --since 1d app)" = "$(seq 3 5)" ]
	[ "$(bk-ledger logs -o %e app)" = 3 ]
	# Reading has changed no metadata.
	bk-ledger dump | cmp - saved
	bk-ledger export app | bk-ledger import copy
	[ "$(bk-read copy)" = "$(seq 3 5)" ]
	# Without retention, missing entries remain an error.
	run ! bk-read plain
	run -1 bk-ledger check -o '%m\n' plain
	[[ $output = 'give up: '* ]]
	run -1 bk-ledger check -o '%m\n' app
	[ "${#lines[@]}" -eq 2 ]
	[ "${lines[0]}" = "${lines[1]}" ]
	sh -c "${lines[0]#expired: } -y"
	bk-ledger check app
	run -0 bk-read app
	[ "$output" = "$(seq 3 5)" ]
}
