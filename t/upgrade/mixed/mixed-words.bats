#!/usr/bin/env bats
# The current programs share word indexes with release 0.5.0, which knows neither the words
# after escapes nor the index of a parked ledger. $SEED selects the random history.
# limit: 400 s
# bats file_tags=release
# suite: ops

load ../../lib/shell/common

# shellcheck disable=SC2034 # releases.bash uses it
release=82ff49cb
load ../../lib/shell/releases
load ../../lib/shell/damage
load ../../lib/shell/index

setup_file() {
	build_release
}

setup() {
	enter_own_folder
	single_copy_cluster
}

escaped_ledgers() { seq -f 'line\tid%g' "$1" "$2" | bk-add --roll-size 1 "${@:3}" app; }

@test "an old index hides no word after an escape, and the next run replaces it" {
	for n in 1 4; do
		# The second round merges the index of the first.
		escaped_ledgers $n $((n + 2))
		old bk-ledger index app
		id=$(index_ledgers)
		[ "$(bk-read --find id2 app)" = 'line\tid2' ]
		[ "$(bk-ledger index -n app)" = app ]
		bk-ledger index app
		[ "$(index_ledgers)" -gt "$id" ]
		[ "$(bk-read --find id2 app)" = 'line\tid2' ]
	done
	# The rest of a truncated log would be too small for its first index.
	bk-ledger index --delete app
	old bk-ledger index app
	bk-ledger truncate -y --count 2 app
	bk-ledger index app
	bk-ledger show "$(index_ledgers)" | grep -F bk.index.keys
}

@test "an old index of an encrypted log stays until a run has the key" {
	bk-ledger keygen key
	escaped_ledgers 1 3 --seal key
	old bk-ledger index --seal key app
	id=$(index_ledgers)
	bk-ledger index --match app
	[ "$(index_ledgers)" = "$id" ]
	[ "$(bk-read --seal key --find id2 app)" = 'line\tid2' ]
	bk-ledger index --seal key app
	[ "$(index_ledgers)" -gt "$id" ]
}

@test "the release uses a new index, and keeps its mark when it renews the stamp" {
	escaped_ledgers 1 5
	bk-ledger index app
	bk-add -m doomed other
	bk-ledger delete -y --force "$(ledger_at other 1)"
	old bk-ledger index app
	prints_nothing bk-ledger index -n app
	corrupt b1 tid4
	[ "$(old bk-read --find tid2 app)" = 'line\tid2' ]
	[ "$(bk-read --find id2 app)" = 'line\tid2' ]
}

@test "the searches of both releases equal those of Python while both write and index a log" {
	python3 "$top/t/system/bk-read/index_history.py" "${SEED:-1}" "${STEPS:-60}" "$old"
}
