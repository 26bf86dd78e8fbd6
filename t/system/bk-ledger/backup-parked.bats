#!/usr/bin/env bats
# bk-ledger backup reuses the file of a parked ledger, if its bookies confirm the end.
# files: in memory

load ../../lib/shell/common
load ../../lib/shell/backup
load ../../lib/shell/damage

# ship_and_save LINES: bk-ship stores that many lines in a ledger that it parks.
ship_and_save() {
	head -c $((57 * $1)) /dev/urandom | base64 >file
	bk-ship --plain -q app file
	bk-ledger backup saved
}

ship_more() {
	seq 10 >>file
	bk-ship --plain -q app file
	[ "$(bk-ledger list app | wc -l)" -eq 1 ]
}

restores_file() {
	replace_cluster "$1"
	bk-ledger restore saved
	bk-read app | cmp - file
}

# Prints the bytes that a backup receives from sockets.
received_by_backup() {
	strace -fqq -y -o trace -e trace=read,readv,recvfrom,recvmsg bk-ledger backup saved &&
	    awk '/<socket:/ && $NF ~ /^[0-9]+$/ { n += $NF } END { print n }' trace
}

@test "a parked ledger is read again only after it has grown" {
	single_copy_cluster
	ship_and_save 20000
	(($(received_by_backup) < 50000))
	ship_more
	(($(received_by_backup) > 1000000))
	(($(received_by_backup) < 50000))
	restores_file 1
}

# bats test_tags=quick
@test "a backup has the entries that follow the note of a ledger that was rolled back" {
	single_copy_cluster
	ship_and_save 100
	node=$(printf '/00/0000/L%04d' "$(bk-ledger list -J app | jq .ledger)")
	tree-check "$BK_CLUSTER" get "$node" >before
	ship_more
	stop b1
	tree-check "$BK_CLUSTER" remove "$node"
	tree-check "$BK_CLUSTER" put "$node" <before
	start_bookie b1
	[ "$(bk-ledger list -J app | jq .last)" -eq 99 ]
	bk-ledger backup saved
	restores_file 1
}

@test "the file of a parked ledger serves only while enough bookies confirm its end" {
	new_cluster
	start_bookies 2
	ship_and_save 20000
	stop b1 KILL
	(($(received_by_backup) < 50000))
	stop b2 KILL
	run -69 bk-ledger backup saved
	[[ $output = *'no backup was made, because ledger'* ]]
	restores_file 2
}

@test "the damaged file of a parked ledger is replaced" {
	single_copy_cluster
	ship_and_save 1000
	flip_byte saved/ledgers/* 5000
	run -0 bk-ledger backup saved
	[ "$(grep -c 'copying the ledger again' <<<"$output")" -eq 1 ]
	restores_file 1
}
