#!/usr/bin/env bats
# A search does not open the ledgers that an index rules out, and yet gives the answer of a
# scan. $SEED selects the random history.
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

# requests COMMAND...: prints how many requests about ledgers and logs the command sends to
# ZooKeeper, and leaves its output in the file "found".
requests() {
	ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 strace -f -o trace -s 1000000 \
	    -e trace=write,writev,sendto,sendmsg "$@" >found || return
	grep -oE "/${BK_CLUSTER##*/}(/[0-9]|-bk/)" trace | wc -l
}

# bats test_tags=store:zk
@test "a search takes at most 16 metadata requests in a log that was indexed after each ledger" {
	for n in {1..47}; do
		bk-add -m "line id$n" app
		bk-ledger index app
	done
	[ "$(requests bk-read --grep id20 app)" -gt 47 ]
	[ "$(requests bk-read --find 'line id20' app)" -le 16 ]
	[ "$(<found)" = 'line id20' ]
	# Some options take a few more requests to find the first entry.
	for options in '-n 1' --merge '-f -c 1' '--since 2000-01-01'; do
		# shellcheck disable=SC2086 # a list of options
		count=$(requests bk-read --find id20 -o %s $options app)
		echo "$options: $count requests"
		[ "$(<found)" = 'line id20' ]
		((count <= 30))
	done
	[ "$(requests script -qec 'bk-read --find id20 app >output' /dev/null)" -le 30 ]
	indexed=$(requests bk-ledger logs)
	bk-ledger index --delete app
	((indexed <= $(requests bk-ledger logs) + 3))
}

# bats test_tags=store:zk
@test "the next run of index makes searches cheap again after a forced deletion" {
	small_ledgers app 1 40
	small_ledgers web 1 40
	bk-add -m doomed other
	bk-ledger index app web
	ids=$(index_ledgers)
	bk-ledger delete -y --force "$(ledger_at other 1)"
	bk-ledger index app web
	[ "$(index_ledgers)" = "$ids" ]
	[ "$(requests bk-read --find id20 app web)" -lt 40 ]
}

# bats test_tags=store:zk
@test "a search of many logs does not read the epoch of their indexes for each log" {
	mkdir in
	for n in {1..40}; do padded_lines "${n}1" "${n}4" >"in/$n"; done
	bk-ship --plain app.%f "$PWD/in/*"
	bk-ledger index --match 'app.*'
	is_fully_indexed app.7
	requests bk-read --find id72 -o %n --match 'app.*'
	[ "$(<found)" = app.7 ]
	[ "$(grep -o -e -bk/forced trace | wc -l)" -lt 20 ]
	[ "$(grep -o -e -bk/names/ trace | wc -l)" -lt 80 ]
}

@test "--find equals grep throughout a random history of a small log" {
	RANDOM=${SEED:-1}
	: >lines
	for step in {1..20}; do
		for _ in 1 2 3; do echo "step$step id$((RANDOM % 12))"; done >new
		bk-add --roll-size 1 app <new
		cat new >>lines
		bk-ledger index app
		case $((RANDOM % 10)) in
		0)
			bk-ledger delete -y app
			echo again | tee lines | bk-add app
			;;
		1)
			bk-ledger truncate -y --count 8 app
			bk-read app >lines
			;;
		2)
			bk-ledger export app >exported
			bk-ledger delete -y app
			bk-ledger import app <exported
			;;
		3)
			bk-ledger dump >metadata
			bk-ledger load <metadata
			;;
		4) bk-add app </dev/null ;;
		esac
		word=id$((RANDOM % 12))
		bk-read --find "$word" app >found
		diff <(grep -w "$word" lines) found
		options=(-n2 -n+2 --range=4:20 --merge --since=2000-01-01 -c2)
		find_equals_scan "$word" "${options[RANDOM % ${#options[@]}]}" app
	done
}

@test "--context prints neighbours from the ledgers that the index rules out" {
	small_ledgers app 1 9
	bk-ledger index app
	bk-read --find id5 --context 2 app | diff <(seq -f 'line id%g' 3 7) -
}

# The search must report the gap at once, with a new stamp, after a merge and after a rebuild.
always_reports_gap() {
	for step in : 'bk-ledger index app' 'small_ledgers app 10 19' 'bk-ledger index app' \
	    'bk-ledger index --delete app' 'bk-ledger index app'; do
		$step
		find_equals_scan id7 app
		grep -x 'line id7' found
		grep -x 'exit 1' found.err
	done
}

@test "a search reports entries that were given up in a ledger without a match" {
	small_ledgers app 1 9
	bk-ledger index app
	corrupt b1 'line id4'
	give_up
	always_reports_gap
}

@test "a search reports a deleted ledger without a match" {
	small_ledgers app 1 9
	bk-ledger index app
	bk-ledger delete -y --force "$(ledger_at app 4)"
	always_reports_gap
}

@test "a search reports a ledger of a later log that was deleted while the output was blocked" {
	yes id7 | head -n 1000000 | bk-add large
	small_ledgers app 1 9
	bk-ledger index app
	doomed=$(ledger_at app 4)
	{ bk-read -o '%s\n' --find id7 large app || echo "exit $?"; } | {
		read -r
		bk-ledger delete -y --force "$doomed" </dev/null >/dev/null
		# The output must stay blocked for much longer than the opening of a log takes.
		for _ in {1..50}; do bk-add -m other app </dev/null; done
		tail -n 2
	} >found
	[ "$(<found)" = $'line id7\nexit 1' ]
}

# index_and_lose_ledger: deletes an indexed ledger as Apache's tools do, which voids no stamp.
index_and_lose_ledger() {
	small_ledgers app 1 9
	bk-ledger index app
	tree-check "$BK_CLUSTER" remove "$(printf /00/0000/L%04d "$(ledger_at app 4)")"
}

@test "indexing notices after a day that another program has deleted a ledger" {
	index_and_lose_ledger
	with_clock +25h bk-ledger index app
	always_reports_gap
}

@test "a merge notices at once that another program has deleted a ledger" {
	index_and_lose_ledger
	small_ledgers app 10 19
	bk-ledger index app
	always_reports_gap
}

@test "a search finds the entries of a cluster that was restored from a backup" {
	small_ledgers app 1 4
	bk-ledger index app
	bk-ledger backup saved
	stop b1
	rm -rf cluster
	new_cluster
	start_bookie b2
	bk-ledger restore saved
	small_ledgers app 1 4
	[ "$(bk-read --find id2 app | wc -l)" -eq 2 ]
	bk-ledger index app
	[ "$(bk-read --find id2 app | wc -l)" -eq 2 ]
}

# bats test_tags=store:local
@test "an index hides no entry of loaded ledgers whose ids were reused after a rollback" {
	index_other_history
	for remove in remove_ledgers_by_force remove_log_nodes remove_ledger_nodes; do
		finds_loaded_history "$remove" bk-ledger load
	done
}
