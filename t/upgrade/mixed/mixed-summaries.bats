#!/usr/bin/env bats
# The summaries of earlier ledgers and of outliers change no answer, although release 0.5.0
# keeps them without updating them. SUMMARY_SEED selects the random changes.
# limit: 400 s
# bats file_tags=release
# suite: ops

# shellcheck disable=SC2030,SC2031,SC2034,SC2154 # variables of bats and the libraries
release=82ff49cb
load ../../lib/shell/common
load ../../lib/shell/releases

setup_file() {
	build_release
}

setup() {
	enter_own_folder
	mkdir -p "$XDG_CONFIG_HOME/bk"
	echo 'ensemble 1' >"$XDG_CONFIG_HOME/bk/config"
	new_cluster
	start_bookies 2
}

# change_logs PHASE STEPS
change_logs() {
	python3 "$BATS_TEST_DIRNAME/summaries.py" "$old" "${SUMMARY_SEED:-1}.$1" "$2"
}

@test "answers stay exact while two releases write, trim, recover, copy and restore" {
	bk-ledger create a
	bk-ledger create b
	change_logs first 24
	bk-ledger backup -q saved
	export BK_CLUSTER=local:$dir/restored
	start_bookie b3
	old bk-ledger restore -q saved
	change_logs restored 8
}

@test "outliers are found after the old release has appended to their parked ledger" {
	local add=(bk-add --line-time --reuse-ledger log)
	printf '%s\n' 1000000000 1700000000 1000000001 1700000{1..9}00 | "${add[@]}"
	bk-ledger show -J "$(bk-ledger list -o '%l\n' log | tail -n 1)" |
	    jq -e '.properties["bk.outliers"]'
	printf '%s\n' 1500000000 1700001{0..9}00 | old "${add[@]}"
	for step in : 'old bk-ledger close log' "${add[*]} -m 1700002000"; do
		$step
		[ "$(bk-read --since @1400000000 --until @1600000000 log)" = 1500000000 ]
	done
}

@test "du counts the copies that the old release has added to one ledger" {
	seq 100 139 | bk-add --roll-size 1B log
	[ "$(bk-ledger du -o %s log)" = 120 ]
	old bk-ledger replicate --copies 2 "$(bk-read --find 110 -o %l log)"
	[ "$(bk-ledger du -o %s log)" = 123 ]
	[ "$(bk-ledger du -o %s)" = 123 ]
}
