# Helpers for the tests of word indexes. Load after common.
# shellcheck shell=bash

# padded_lines FIRST LAST: prints lines that are cheap to store and to index. 1,100 of
# them are enough for an index.
padded_lines() {
	perl -e 'printf "%-62000s\n", "line id$_" for $ARGV[0] .. $ARGV[1]' "$@"
}

# Prints the ids of the ledgers that belong to no log.
index_ledgers() {
	bk-ledger list -o '%l %n\n' | awk 'NF == 1 { print $1 }'
}

is_fully_indexed() {
	bk-ledger logs -J "$1" | jq -e '.indexed == .size and .index_size > 0'
}

# The programs of a release treat an indexed log like any other, and the current ones
# delete the indexes that they leave. This needs releases.bash.
release_ignores_index() {
	old start_bookie b1
	padded_lines 1 1100 >lines
	for _ in 1 2; do
		old bk-add -E 1 -W 1 -A 1 app <lines
		bk-ledger index app
	done
	is_fully_indexed app
	old bk-read app | cmp - <(cat lines lines)
	old bk-ledger check
	prints_nothing old bk-ledger list --orphans
	[ "$(old bk-ledger list --names -o %n)" = app ]
	old bk-ledger truncate -y --count 1 app
	[ "$(index_ledgers | wc -l)" -eq 2 ]
	[ "$(bk-read -o %e --find id700 app)" = 699 ]
	bk-ledger index app
	[ "$(index_ledgers | wc -l)" -eq 1 ]
	old bk-ledger delete -y app
	bk-ledger compact
	prints_nothing bk-ledger list
}
