#!/usr/bin/env bats
# "bk-ledger replicate --copies" gives existing ledgers more copies.
# stores: local zk

load ../../lib/shell/common

setup() {
	enter_own_folder
	new_cluster
	start_bookie b1
	seq 1 2000 >input
}

# add_single OPTION... NAME [FILE]: writes a ledger with one copy.
add_single() {
	bk-add -q -E 1 -W 1 -A 1 "$@"
}

add_bookies() {
	local b
	for b; do start_bookie "$b"; done
}

# sizes [NAME]: prints the distinct ensemble sizes and write quorums of the ledgers.
sizes() {
	bk-ledger list -o '%E/%W\n' "$@" | sort -u | paste -sd ' '
}

@test "each new bookie gets every entry, and a second run changes nothing" {
	add_single --roll-size 4k app input
	add_single other input
	add_bookies b2 b3
	bk-ledger dump >before
	run -0 --separate-stderr bk-ledger replicate -n --copies 3 other
	[[ $output = *$'\tCLOSED\t1\t6893\tother' ]]
	bk-ledger dump | cmp - before
	bk-ledger replicate --copies 3 app app
	[ "$(sizes app), $(sizes other)" = '3/3, 1/1' ]
	bk-ledger dump >before
	for n in 3 2 1; do
		run -0 bk-ledger replicate --copies $n app
		[ -z "$output" ]
	done
	bk-ledger dump | cmp - before
	bk-ledger check --deep
	stop b1
	for b in b2 b3; do
		bk-read --bookie "127.0.0.1:${port[$b]}" app | cmp - input
	done
	bk-read app | cmp - input
}
