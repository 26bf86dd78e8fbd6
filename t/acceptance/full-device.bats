#!/usr/bin/env bats

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance
load ../lib/shell/programs

# unwritable COMMAND: with a full device, and with none, it is 74 and one line.
unwritable() {
	run --separate-stderr -74 sh -c "$1 >/dev/full"
	[[ $stderr = "${1%% *}: "*"standard output: No space left on device" ]]
	run --separate-stderr -74 sh -c "$1 >&-"
	[[ $stderr = "${1%% *}: "*"standard output: Bad file descriptor" ]]
}

@test "7: standard output that cannot be written is 74, whatever is asked for" {
	local id b c
	region
	hub-sub -s x -c 0 t
	seq 1 100 | bk-add -T numbers | hub-pub t
	id=$(bk-ledger list numbers -o '%l\n')
	b=$(bk-ledger bookies -o '%i\n' | head -n 1)
	for c in list 'list -J' 'list --names' "show $id" 'show numbers' \
	    'show -J numbers' bookies 'bookies -J' "bookie $b" \
	    "bookie --cookie show $b" cluster 'cluster -J' dump metrics \
	    'metrics --http' config 'config -J' 'create -E 1 -W 1 -A 1' \
	    'delete -n numbers' "close $id" --help --version 'list --help'; do
		unwritable "bk-ledger $c </dev/null"
	done
	for c in numbers '-J numbers' '--raw numbers' '-r numbers' \
	    '-f numbers' '-o %e numbers'; do
		unwritable "bk-read $c"
	done
	for c in '-s x --ack=write t' '--peek t' '-s x --lag t'; do
		unwritable "hub-sub $c"
	done
	for c in hubs topics 'topic t'; do
		unwritable "hub-relay --list $c"
	done
	for c in '-T more' '-o %e more' '-n more'; do
		unwritable "bk-add $c <$top/LICENSE"
	done
}

has_full_disk() {
	run -74 sh -c 'exec "$@" --help >/dev/full' sh "$@" || return
	run -74 sh -c 'exec "$@" --version >/dev/full' sh "$@" || return
	run -74 sh -c 'exec "$@" --version >&-' sh "$@"
}

@test "7: help and version that cannot be written are 74" {
	each has_full_disk
}
