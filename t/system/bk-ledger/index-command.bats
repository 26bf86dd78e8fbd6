#!/usr/bin/env bats
# "bk-ledger index" builds and deletes word indexes, and other commands treat them as
# expendable. index-search.bats tests the searches.
# stores: local zk
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../lib/shell/common
load ../../lib/shell/damage
load ../../lib/shell/index

setup() {
	enter_own_folder
	single_copy_cluster
}

# indexed_log NAME: appends a ledger, and indexes it.
indexed_log() {
	padded_lines 1 1100 | bk-add "$1"
	bk-ledger index "$1"
}

has_no_index_nodes() {
	tree-check "$BK_CLUSTER" nodes >paths
	[[ $store = local ]] || sed -i "\\|^/${BK_CLUSTER##*/}-bk|!d" paths
	grep -q -e -bk/names paths && ! grep -E -e '-bk/index(es|ing)/' paths
}

# bats test_tags=ci
@test "closed ledgers are indexed once they have 64 KiB, and only once" {
	padded_lines 1 1 | bk-add app
	run -0 bk-ledger index -v app
	[[ $output = *'app: nothing to index yet'* ]]
	[ "$(bk-ledger logs -o '%i %I')" = '0 0' ]
	padded_lines 2 1100 | bk-add app
	[ "$(bk-ledger index -n app)" = app ]
	prints_nothing index_ledgers
	run -0 bk-ledger index app
	[ -z "$output" ]
	is_fully_indexed app
	id=$(index_ledgers)
	[ "$(bk-ledger owner -o %n "$id")" = 'the index of app' ]
	bk-add -m remainder app
	bk-ledger index --match 'a*'
	bk-ledger compact
	[ "$(index_ledgers)" = "$id" ]
	bk-ledger logs -J | jq -e '.indexed == .size - 9'
	[ "$(bk-ledger logs | awk -F '\t' '{ print NF }')" = 7 ]
	[[ $(script -qec 'bk-ledger logs' /dev/null) = *'indexed  index_size'* ]]

	[ "$(bk-ledger index --delete -n app)" = app ]
	[ "$(index_ledgers)" = "$id" ]
	bk-ledger index --delete app
	prints_nothing index_ledgers
	has_no_index_nodes
	[ "$(bk-ledger logs -o '%e %i %I')" = '1101 0 0' ]
}

@test "index refuses missing and invalid operands, and then indexes nothing" {
	padded_lines 1 1100 | bk-add app
	run -64 bk-ledger index
	run -64 bk-ledger index 12
	run -66 bk-ledger index app missing
	run -66 bk-ledger index --match 'missing*' app
	run -66 bk-ledger index --seal missing app
	prints_nothing index_ledgers
}

@test "index leaves the open ledger and its writer alone" {
	mkfifo pipe
	start writer sh -c 'exec bk-add --roll-size 1G -o "%e\n" app <pipe'
	exec 7>pipe
	padded_lines 1 1100 >&7
	await_text writer.out '^1099$'
	bk-ledger index app
	prints_nothing index_ledgers
	echo more >&7
	exec 7>&-
	await writer
	[ "$status" -eq 0 ]
	bk-ledger index app
	is_fully_indexed app
}

@test "an index is deleted with its last ledger or its log" {
	bk-add -m first app
	indexed_log app
	indexed_log app
	mapfile -t ids < <(index_ledgers)
	bk-ledger truncate -y --count 2 app
	bk-ledger index app
	[ "$(index_ledgers | xargs)" = "${ids[0]} ${ids[1]}" ]
	bk-ledger truncate -y --count 1 app
	[ "$(index_ledgers)" = "${ids[1]}" ]
	is_fully_indexed app
	bk-ledger delete -y app
	prints_nothing bk-ledger list
	has_no_index_nodes
}

@test "compact and index delete leftover indexes, and no other ledger" {
	other=$(bk-ledger create)
	indexed_log app
	bk-ledger list -o '%l\n' app | bk-ledger delete -y --force -
	bk-ledger compact
	[ "$(index_ledgers)" = "$other" ]
	indexed_log web
	tree-check "$BK_CLUSTER" remove -bk/indexes
	bk-ledger index app
	[ "$(index_ledgers)" = "$other" ]
}

is_indexing() { tree-check "$BK_CLUSTER" nodes | grep -e -bk/indexing/; }

# bats test_tags=store:local
@test "a second run skips the log, and takes over after the first is killed" {
	padded_lines 1 1100 | bk-add app
	suspend_process b1
	# A slow clock keeps the first run from giving up on the bookie.
	start first env LD_PRELOAD="$(clock_preload)" FAKETIME='+0 x0.1' bk-ledger index app
	wait_until 60 is_indexing
	suspend_process first
	kill -CONT "${pid[b1]}"
	run -0 bk-ledger index -v app
	[[ $output = *'another process is indexing it'* ]]
	run -75 bk-ledger index --delete app
	stop first KILL
	bk-ledger index app
	is_fully_indexed app
}

@test "concurrent runs build one index" {
	padded_lines 1 1100 | bk-add app
	for name in one two three; do start $name bk-ledger index app; done
	for name in one two three; do
		await $name
		[ "$status" -eq 0 ]
	done
	is_fully_indexed app
	[ "$(index_ledgers | wc -l)" -eq 1 ]
}

@test "the index of an encrypted log is encrypted, and has the log's password" {
	bk-ledger keygen key
	bk-ledger keygen wrong
	(umask 077 && echo secret >password && echo guess >guess)
	bk-add -m plain app --password-file password
	padded_lines 1 1100 | bk-add --seal key --password-file password app
	run -77 bk-ledger index app
	run -77 bk-ledger index --seal wrong app
	run -0 bk-ledger index --match '*'
	[ -z "$output" ]
	prints_nothing index_ledgers
	bk-ledger index --seal key app
	bk-ledger logs -J | jq -e '.indexed == .size - 5'
	id=$(index_ledgers)
	[ "$(bk-read --seal key --raw -c 1 "$id" | head -c 4)" = bkix ]
	run -77 bk-read "$id"
	run -77 bk-read --seal key --password-file guess "$id"
	# Without the right key, the index is not taken for a damaged one.
	bk-ledger index --match '*'
	bk-ledger index --seal wrong --match '*'
	[ "$(index_ledgers)" = "$id" ]
}

replicas_are_ok() { [[ $(bk-ledger status || :) = *$'replicas\tok'* ]]; }

@test "a damaged index is no fault of the cluster, and is built again" {
	indexed_log app
	id=$(index_ledgers)
	corrupt b1 bkix
	bk-ledger check --deep
	run -1 bk-ledger check --deep "$id"
	wait_until 60 eval 'bk-ledger replicate --status | grep waiting'
	wait_until 60 replicas_are_ok
	bk-ledger metrics | grep -x 'bk_cluster_underreplicated_ledgers 0'
	bk-ledger index app
	run -0 bk-ledger replicate --status
	[[ $output != *waiting* ]]
	ledger_is_deleted "$id"
	is_fully_indexed app
	bk-ledger delete -y --force "$(index_ledgers)"
	bk-ledger check
	wait_until 60 replicas_are_ok
}

@test "a repair deletes an index that has no intact copy" {
	indexed_log app
	corrupt b1 bkix
	bk-ledger replicate --deep
	prints_nothing index_ledgers
	[ "$(bk-ledger logs -o '%e %i')" = '1100 0' ]
}

# index_on_b2: indexes the log "app" of b1 onto a new bookie.
index_on_b2() {
	padded_lines 1 1100 | bk-add app
	start_bookie b2
	bk-ledger bookie --read-only "127.0.0.1:${port[b1]}"
	wait_until 60 eval 'bk-ledger bookies | grep read-only'
	bk-ledger index app
	id=$(bk-ledger list -o %l --bookie "127.0.0.1:${port[b2]}")
	[ "$(index_ledgers)" = "$id" ]
}

@test "an index survives a general outage, and is replaced if only its bookie is lost" {
	index_on_b2
	stop b1
	stop b2
	run -69 bk-ledger index app
	[ "$(index_ledgers)" = "$id" ]
	start_bookie b1
	start_bookie b3
	bk-ledger check
	wait_until 60 replicas_are_ok
	bk-ledger index app
	ledger_is_deleted "$id"
	is_fully_indexed app
}

# bats test_tags=store:local
@test "an index is replaced if its bookie hangs" {
	index_on_b2
	start_bookie b3
	suspend_process b2
	bk-ledger index app
	kill -CONT "${pid[b2]}"
	ledger_is_deleted "$id"
	is_fully_indexed app
}

@test "retiring a bookie moves its indexes, or deletes them if the bookie is lost" {
	index_on_b2
	start_bookie b3
	bk-ledger bookie --retire --wait "127.0.0.1:${port[b2]}"
	prints_nothing bk-ledger index -n app
	[ "$(index_ledgers)" = "$id" ]
	stop b3
	start_bookie b4
	bk-ledger bookie --retire --wait "127.0.0.1:${port[b3]}"
	ledger_is_deleted "$id"
}

@test "a ledger that cannot be read is reported, and the others are indexed" {
	bk-add -m unreadable app
	padded_lines 1 1100 | bk-add app
	corrupt b1 unreadable
	run ! bk-ledger index app
	[[ $output = *'app: cannot index ledger'* ]]
	bk-ledger logs -J | jq -e '.indexed == .size - 10'
	give_up
	bk-ledger index app
}

# bats test_tags=extra
@test "the service's command and the crontab line index all logs" {
	sed "s|/usr/local/bin|$build/bin|; s|/etc/bk/config|$dir/config|" \
	    "$top/bk-ledger/units/bk-index.service" >bk-index.service
	cp "$top/bk-ledger/units/bk-index.timer" .
	verify_units ./bk-index.service ./bk-index.timer
	padded_lines 1 1100 | bk-add app
	sed -n 's/^ExecStart=//p' bk-index.service | sh -e
	is_fully_indexed app
	bk-ledger index --delete app
	sed -n 's/^10 \* \* \* \* //p' "$top/man/bk-ledger.1" | sh -e
	is_fully_indexed app
}
