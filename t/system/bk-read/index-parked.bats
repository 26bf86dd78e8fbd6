#!/usr/bin/env bats
# The index of a parked ledger makes a search cheap, and never changes its answer. $SEED
# selects the random history.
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

park() { padded_lines "$1" "$2" | bk-add --reuse-ledger "${@:3}" app; }

# Prints the keys "bk.index.*" of each index, without that prefix.
index_marks() {
	index_ledgers | xargs -r bk-ledger show -J |
	    jq -r '[.properties | keys[] | select(test("^bk.index.")) | .[9:]] | join(",")' | xargs
}

# finds_once WORD OPTION...: the search succeeds, and prints one line.
finds_once() { bk-read --find "$@" app >found && [ "$(wc -l <found)" -eq 1 ]; }

@test "a search skips the indexed part of a ledger that is parked, claimed or closed" {
	park 1 20
	bk-ledger index app
	is_fully_indexed app
	corrupt b1 'line id2 '
	run ! bk-read --grep id19 app
	finds_once id19
	# A run for an unchanged log reads no entry either.
	bk-ledger index app
	mkfifo input
	start writer sh -c 'exec bk-add --reuse-ledger -o "%s\n" app <input'
	exec 6>input
	echo id21 >&6
	wait_until 60 finds_once id21
	prints_nothing bk-ledger index -n app
	finds_once id19 -n 1
	exec 6>&-
	bk-read -f --find id21 app | cmp - <(echo id21)
	bk-ledger close app
	finds_once id19
	finds_once id21 --cursor cursor
}

@test "a parked ledger has one unstamped index of its own, until it is closed" {
	for n in 101 102 103; do bk-add -m "line id$n" app; done
	park 1 1
	bk-ledger index app
	[ "$(index_marks)" = compared,keys,stamp ]
	for n in 2 4 6; do
		park $n $((n + 1))
		bk-ledger index app
		is_fully_indexed app
		[ "$(index_marks)" = 'compared,keys,stamp keys,parked' ]
	done
	ids=$(index_ledgers)
	bk-add --reuse-ledger -m little app
	bk-ledger index app
	[ "$(index_ledgers)" = "$ids" ]
	finds_once little
	bk-ledger close app
	bk-ledger index app
	is_fully_indexed app
	[ "$(index_marks)" = compared,keys,stamp ]
}

@test "a large parked ledger is not read again when it has grown a little" {
	park 1 300 --roll-time 30d
	bk-ledger index app
	for n in 301 303; do
		park $n $((n + 1)) --roll-time 30d
		run -0 bk-ledger index -v app
		[[ $output = *"indexed $((n - 299)) entries"* ]]
		[ "$(index_marks)" = 'keys,parked keys,parked' ]
	done
	for word in id1 id300 id301 id304; do finds_once $word; done
}

@test "-F passes from the indexed part of a parked ledger to its new entries" {
	park 1 9
	bk-ledger index app
	start follower bk-read -F -o '%e\n' --find id3 app
	wait_until 60 grep -x 2 follower.out
	park 1 9
	wait_until 60 grep -x 11 follower.out
}

@test "an encrypted parked ledger is indexed only with its key" {
	bk-ledger keygen key
	park 1 20 --seal key
	bk-ledger index --match app
	prints_nothing index_ledgers
	bk-ledger index --seal key app
	park 21 22 --seal key
	bk-ledger index --match app
	[ "$(index_marks)" = keys,parked ]
	for word in id1 id20 id21; do finds_once $word --seal key; done
}

# bats test_tags=store:local
@test "an index hides no entry of a loaded ledger whose later entries differ" {
	start_bookie b2
	stop b1
	park 1 2
	stop b2
	cp -a cluster earlier
	cp -a b2 earlier.b2
	start_bookie b2
	park 3 8
	bk-ledger index app
	# The index must have a copy on the bookie that keeps its disk.
	start_bookie b1
	bk-ledger replicate --copies 2 "$(index_ledgers)"
	stop b1
	stop b2
	mv cluster indexed
	mv earlier cluster
	rm -r b2
	mv earlier.b2 b2
	start_bookie b2
	park 51 60
	bk-ledger close app
	bk-ledger dump >metadata
	stop b2
	rm -r cluster
	mv indexed cluster
	remove_ledgers_by_force
	bk-ledger load <metadata || [ $? = 73 ] # The records of the two logs differ.
	start_bookies 2
	finds_once id52
	bk-ledger index app
	finds_once id52
}

@test "a search finds the entries of a parked ledger that was restored from a backup" {
	park 1 9
	bk-ledger backup saved
	park 10 20
	bk-ledger index app
	bk-ledger delete -y app
	bk-ledger compact --now
	bk-ledger restore saved
	park 51 70
	for _ in without with; do
		for word in id9 id52; do finds_once $word; done
		prints_nothing bk-read --find id15 app
		bk-ledger index app
	done
}

@test "searches equal those of Python throughout a random history" {
	python3 "$BATS_TEST_DIRNAME/index_history.py" "${SEED:-1}" "${STEPS:-15}"
}
