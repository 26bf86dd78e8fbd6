#!/usr/bin/env bats
# Each transaction of the metadata store fails in turn under the commands that delete
# data or record how far it is stored. A command that succeeds has done all its work, one
# that fails says so and can be repeated, and neither deletes anything else.
# stores: local
# bats file_tags=slow

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/damage

setup() {
	enter_own_folder
	single_copy_cluster
	for name in log log other; do
		bk-add -m line "$name"
	done
	mapfile -t ids < <(bk-ledger list -o '%l\n')
	[ "${#ids[@]}" -eq 3 ]
}

has_ledgers() {
	[ "$(bk-ledger list -o '%l\n' | xargs)" = "$*" ]
}

# with_fault N COMMAND...: the Nth transaction of the command fails, if it has one.
with_fault() {
	STORE_FAULT=$1 LD_PRELOAD=$build/t/preload/store_fault.so "${@:2}"
}

# with_each_fault CHECK COMMAND...: runs the command on a copy of the cluster for each of
# its transactions, repeats it if it has failed, and then runs the function CHECK.
# $after_failure may name a function that runs before the repetition.
with_each_fault() {
	local check=$1 n failures=0
	shift
	stop b1
	rm -f b1/*/current/{ballast,journal.*} # large, and of no use to these commands
	mkdir saved
	mv cluster b1 saved
	for ((n = 1; ; n++)); do
		echo "transaction $n"
		rm -rf fault cluster b1
		cp -a saved/* .
		if ! with_fault "$n" "$@" >out 2>error; then
			[ -e fault ]
			grep -q 'input/output error' error
			failures=$((failures + 1))
			"${after_failure:-true}"
			"$@" || [ $? -eq 66 ]
		fi
		"$check"
		[ -e fault ] || break
	done
	((failures > 3))
}

is_deleted() {
	has_ledgers "${ids[2]}"
}

lacks_first() {
	has_ledgers "${ids[@]:1}"
}

has_all() {
	has_ledgers "${ids[@]}"
}

# Checks a second run if the failed one has removed only the name.
finishes_deletion() {
	[ "$(bk-ledger list --names -o '%n\n')" = other ] && has_all || return 0
	run -66 bk-ledger delete -y unknown
	[ "$(bk-ledger delete -n log)" = log ]
	has_all
	touch interrupted
	run -0 bk-ledger delete -v -y log
	[[ $output == *'deleted 2 ledgers with 2 entries'* ]]
	run -66 bk-ledger delete -y log
}

@test "a named log is deleted despite a failed transaction" {
	after_failure=finishes_deletion with_each_fault is_deleted bk-ledger delete -v -y log
	[ -e interrupted ]
}

@test "an interrupted deletion is finished despite a failed transaction" {
	local n=0
	stop b1
	cp -a cluster intact
	until [ "$(bk-ledger list --names -o '%n\n')" = other ] && has_all; do
		rm -rf fault cluster
		cp -a intact cluster
		with_fault $((++n)) bk-ledger delete -y log || :
		[ -e fault ]
	done
	start_bookie b1
	with_each_fault is_deleted bk-ledger delete -y log
}

@test "a ledger in use is deleted by force despite a failed transaction" {
	with_each_fault lacks_first bk-ledger delete -y --force "${ids[0]}"
}

@test "a log is truncated despite a failed transaction" {
	with_each_fault lacks_first bk-ledger truncate -y --count 1 log
}

@test "a region is wiped despite a failed transaction" {
	start_hub hub --shards 1
	hub-pub --lossy -m message topic
	stop hub
	run ! has_all
	with_each_fault has_all hub-relay --wipe -y
}

lacks_name() {
	[ "$(bk-ledger list --names -o '%n\n')" = other ]
	has_all
}

@test "a corrupt log is deleted by force despite a failed transaction" {
	tree-check "$BK_CLUSTER" corrupt -bk/names/log
	with_each_fault lacks_name bk-ledger delete -y --force log
}

is_wiped() {
	prints_nothing find b1 -type f
	run -66 bk-ledger bookie --cookie show "127.0.0.1:${port[b1]}"
}

@test "a bookie is wiped despite a failed transaction" {
	bk-ledger delete -y log other
	with_each_fault is_wiped bk-bookied --journal "$dir/b1/journal" \
	    --data "$dir/b1/data" --wipe -y
}

@test "bk-ship stores each line once despite a failed transaction" {
	local n
	echo first >file
	bk-ship --plain shipped file
	for ((n = 1; ; n++)); do
		rm -f fault
		echo "$n" >>file
		with_fault "$n" bk-ship --plain shipped file ||
		    bk-ship --plain shipped file
		[ -e fault ] || break
	done
	((n > 10))
	bk-read shipped | cmp - file
}

@test "an import stores a log once despite a failed transaction" {
	local n
	bk-ledger export other >other.export
	for ((n = 1; ; n++)); do
		rm -f fault
		with_fault "$n" bk-ledger import "copy$n" <other.export ||
		    bk-ledger import "copy$n" <other.export
		[ "$(bk-read "copy$n")" = line ]
		[ -e fault ] || break
	done
	((n > 10))
	prints_nothing bk-ledger list --orphans
}
