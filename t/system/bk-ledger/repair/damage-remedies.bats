#!/usr/bin/env bats
# Runs the remedies that bk-trouble(7) gives for damage on damaged data. Other
# remedies are tested in hub-relay/damage.bats (hubs), dead-disk.bats (--accept-damage)
# and cluster/meta/store-embedded.bats (the
# embedded store).
# stores: local zk
# limit: 300 s
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/damage

# one_bad_copy: writes the named log "log" to b1 and b2, and corrupts the
# replica on b1.
one_bad_copy() {
	new_cluster
	start_bookies 2
	numbered 1 500 | bk-add -E 2 -W 2 -A 2 log
	id=$(bk-ledger list -o '%l\n')
	b1=127.0.0.1:${port[b1]}
	corrupt b1 line0000250
}

@test "replicate --deep ID repairs a copy that --verify reports" {
	one_bad_copy
	run -1 bk-read --verify log
	bk-ledger replicate --deep "$id"
	bk-read --verify log >/dev/null
	bk-read --bookie "$b1" log | cmp - <(numbered 1 500)
}

@test "--verify reports the entries of a corrupt block in one complete line" {
	one_bad_copy
	run -1 bk-read --verify log
	[ "${#lines[@]}" -eq 1 ]
	[[ $output = "bk-read: ledger $id entr"*": bookie $b1: storage error" ]]
}

# bats test_tags=ci
@test "replicate --deep repairs a copy that --check and --scrub report" {
	one_bad_copy
	stop b1
	run -1 bk-bookied --check --journal "$dir/b1/journal" --data "$dir/b1/data"
	start_bookie b1
	run -1 bk-ledger bookie --scrub "$b1"
	[[ $output == *"'bk-ledger replicate --deep'"* ]]
	bk-ledger replicate --deep
	bk-ledger check --deep
	bk-read --bookie "$b1" log | cmp - <(numbered 1 500)
}

# bats test_tags=ci
@test "a bookie with a damaged disk can be retired" {
	one_bad_copy
	start_bookie b3
	stop b1
	bk-ledger bookie --retire --wait "$b1"
	bk-ledger check --deep
	stop b2
	bk-read log | cmp - <(numbered 1 500)
}

@test "no scrub reports the entries that were given up as lost" {
	one_bad_copy
	corrupt b2 line0000250
	give_up
	bk-ledger bookie --scrub "$b1"
	bk-ledger bookie --scrub "127.0.0.1:${port[b2]}"
	start_bookie b3
	bk-ledger bookie --retire --wait "$b1"
	bk-ledger check --deep
}

@test "replicate names the first entry that has no intact replica" {
	one_bad_copy
	corrupt b1 line0000001
	corrupt b2 line0000001
	run -1 bk-ledger replicate --deep
	[[ $output == *"ledger $id entry 0: "* ]]
}

# bats test_tags=ci
@test "--lose-entries gives up only the entries that are damaged in every copy" {
	one_bad_copy
	corrupt b2 'line0000250|line0000450'
	run -1 bk-ledger replicate --deep
	[[ $output == *"bk-ledger recover --lose-entries $id"* ]]
	give_up
	bk-ledger replicate --deep
	# The lost batch holds entry 249 and up to 128 more entries of this size.
	bk-read --range 380:499 "$id" | cmp - <(numbered 381 500)
}

# bats test_tags=slow
@test "--lose-entries closes an open ledger that is damaged at its end" {
	single_copy_cluster
	mkfifo input
	start add sh -c "exec bk-add -o '%e\n' log <>input"
	numbered 1 500 >input
	# check reads only confirmed entries, and the writer confirms its last
	# entries to the bookie after it has printed them.
	wait_until 60 eval 'bk-read log | cmp -s - <(numbered 1 500)'
	stop add KILL
	id=$(bk-ledger list -o '%l\n')
	corrupt b1 'line0000100|line0000500'
	give_up
	# A damaged batch has up to 130 of these lines.
	bk-read --range 230:369 "$id" | cmp - <(numbered 231 370)
	echo more | bk-add log
}

# metadata_paths: saves a dump in "saved", and sets $chain and $ledger to the
# metadata nodes of the only named log and of its only ledger, $id.
metadata_paths() {
	bk-ledger dump >saved
	id=$(bk-ledger list -o '%l\n')
	ledger=$(printf /00/0000/L%04d "$id")
	chain=-bk/chains/$(awk '$1 == "chain" { print $2 }' saved)
}

# bats test_tags=ci
@test "load replaces damaged metadata of a ledger and of a named log" {
	single_copy_cluster
	seq 10 | bk-add log
	metadata_paths
	for node in "$ledger" "$chain" "$chain/p0000000000"; do
		tree-check "$BK_CLUSTER" corrupt "$node"
		bk-ledger load -n <saved
		run -76 bk-read log
		run -76 bk-ledger check
		bk-ledger load <saved
		bk-ledger check
		bk-read log | cmp - <(seq 10)
	done
}

# bats test_tags=ci
@test "delete --force removes a ledger and a named log with damaged metadata" {
	single_copy_cluster
	seq 10 | bk-add log
	metadata_paths
	tree-check "$BK_CLUSTER" corrupt "$ledger"
	run -76 bk-ledger delete -y "$id"
	bk-ledger delete -y --force "$id"
	echo more | bk-add log
	tree-check "$BK_CLUSTER" corrupt "$chain"
	run -76 bk-ledger dump
	run -76 bk-ledger delete -y log
	bk-ledger delete -y --force log
	bk-ledger check
	echo new | bk-add log
	[ "$(bk-read log)" = new ]
}

# bats test_tags=store:local,ci
@test "corrupt ledger metadata in the embedded store is restored from a dump" {
	single_copy_cluster
	seq 10 | bk-add log
	metadata_paths
	stop b1
	perl -0777 -pi -e 's/BookieMetadata/BookieMetadatX/g' cluster/data.mdb
	run -76 bk-ledger show "$id"
	mv cluster corrupt
	bk-ledger load <saved
	start_bookie b1
	bk-read log | cmp - <(seq 10)
}
