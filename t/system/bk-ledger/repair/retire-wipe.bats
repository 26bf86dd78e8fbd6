#!/usr/bin/env bats
# A bookie can be wiped exactly when its retirement has moved all entries away.
# files: in memory

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../../lib/shell/common

wipe() {
	bk-bookied --journal "$dir/b1/journal" --data "$dir/b1/data" --wipe -y
}

has_open_ledgers() {
	[ "$(bk-ledger list --open | wc -l)" -eq "$1" ]
}

@test "a retired bookie can be wiped despite empty, idle and hub ledgers" {
	new_cluster
	start_bookies 3
	seq 10 | bk-add -E 3 -W 3 -A 2 closed
	mkfifo empty.in idle.in
	start empty sh -c 'exec bk-add -E 3 -W 3 -A 2 empty <empty.in'
	start idle sh -c 'exec bk-add -E 3 -W 3 -A 2 idle <idle.in'
	exec 7>empty.in 8>idle.in
	echo before >&8
	wait_until 60 has_open_ledgers 2
	wait_until 60 eval '[ "$(bk-read idle)" = before ]'
	start_hub hub 7>&- 8>&-
	HUB=tcp://127.0.0.1:${port[hub]} hub-pub --lossy -m message topic
	stop b1
	run -77 wipe
	start_bookie b1 7>&- 8>&-
	start_bookie b4 7>&- 8>&-
	bk-ledger bookie --retire --wait "127.0.0.1:${port[b1]}"
	await b1
	wipe
	prints_nothing find b1 -type f
	bk-ledger check --deep
	bk-read closed | cmp - <(seq 10)
	[ "$(bk-read idle)" = before ]
}
