#!/usr/bin/env bats
# stores: local zk

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

# answers COMMAND...: JSON with -J; else no header, and tabs alone between columns.
answers() {
	bk-ledger "$@" -J >json
	[ -s json ]
	jq -e . json >/dev/null || fail "$* -J"
	bk-ledger "$@" >text
	[ -s text ]
	run ! grep -nE '^ |  |^[A-Z]+\b.*\b[A-Z]+$' text
}

@test "12: what bk-ledger answers is made for programs" {
	local id b
	cluster
	seq 1 100 | bk-add numbers
	id=$(bk-ledger list -o '%l\n')
	b=$(bk-ledger bookies -o '%i\n' | head -n 1)
	answers list
	answers list --names
	answers list numbers
	answers show numbers
	answers show "$id"
	answers owner "$id"
	answers du
	answers bookies
	answers bookie "$b"
	answers config
	answers cluster
	answers compact --status
	answers replicate --status
	stop b1
	stop b2
	run --separate-stderr -1 bk-ledger check -J numbers
	jq -e . <<<"$output"
}

@test "12: -n of a changing command leaves the metadata as it was" {
	local id b
	cluster
	seq 1 100 | bk-add numbers
	id=$(bk-ledger list -o '%l\n')
	b=$(bk-ledger bookies -o '%i\n' | head -n 1)
	bk-ledger dump >before
	bk-ledger delete -n "$id" --force
	bk-ledger delete -n numbers
	bk-ledger truncate -n --count 0 numbers
	bk-ledger set -n --keep-count 3 numbers
	bk-ledger close -n numbers
	bk-ledger recover -n numbers
	bk-ledger replicate -n
	bk-ledger create -n
	bk-ledger create -n another
	bk-ledger compact -n
	bk-ledger bookie -n --retire "$b"
	bk-ledger bookie -n --rename other "$b"
	bk-ledger bookie -n --read-only "$b"
	bk-ledger load -n <before
	bk-ledger cluster -n set lost-delay=1m
	bk-ledger dump | cmp - before
	[ "$(bk-ledger bookies -o '%m\n' "$b")" = writable ]
}
