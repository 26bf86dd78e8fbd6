# Helpers for the tests of word indexes. Load after common.
# shellcheck shell=bash

# padded_lines FIRST LAST: prints lines that are cheap to store and to index. 1,100 of
# them fill a segment that is too large to be merged.
padded_lines() {
	perl -e 'printf "%-62000s\n", "line id$_" for $ARGV[0] .. $ARGV[1]' "$@"
}

# words_regex TEXT: prints the expression for "grep -P" that equals --find TEXT.
words_regex() {
	perl -e '$_ = shift; print /^\w/ ? "\\b" : "", "\\Q$_\\E", /\w$/ ? "\\b" : ""' -- "$1"
}

# Prints the ids of the ledgers that belong to no log.
index_ledgers() {
	bk-ledger list -o '%l %n\n' | awk 'NF == 1 { print $1 }'
}

is_fully_indexed() {
	bk-ledger logs -J "$1" | jq -e '.indexed == .size and .index_size > 0'
}

# small_ledgers NAME FIRST LAST: appends a ledger with the line "line idN" for each N.
small_ledgers() {
	seq -f 'line id%g' "$2" "$3" | bk-add --roll-size 1 "$1"
}

# ledger_at NAME N: prints the id of the log's Nth ledger.
ledger_at() { bk-ledger list -o '%l\n' "$1" | sed -n "$2p"; }

# find_equals_scan WORD OPTION...: --find gives the same output, diagnostics and exit status
# as --grep, which uses no index. They are left in the files "found" and "found.err".
find_equals_scan() {
	bk-read --find "$@" >found 2>found.err || echo "exit $?" >>found.err
	bk-read --grep "(^| )$1( |\$)" "${@:2}" >scanned 2>scanned.err ||
	    echo "exit $?" >>scanned.err
	diff scanned found
	diff scanned.err found.err
}

# index_other_history: stores the lines 1 to 5 of the log "app" on b1, and dumps the embedded
# store into "metadata". It then rolls the store back, and indexes other lines in ledgers with
# the same ids on b2. The resulting store is kept in the folder "indexed".
index_other_history() {
	local ids
	start_bookie b2
	stop b2
	stop b1
	cp -a cluster earlier
	start_bookie b1
	small_ledgers app 1 5
	ids=$(bk-ledger list -o '%l ' app)
	bk-ledger dump >metadata
	stop b1
	rm -r cluster
	mv earlier cluster
	start_bookie b2
	small_ledgers app 5 9
	[ "$(bk-ledger list -o '%l ' app)" = "$ids" ]
	bk-ledger index app
	is_fully_indexed app
	[ "$(bk-read --find id7 app)" = 'line id7' ]
	stop b2
	cp -a cluster indexed
}

# These functions remove the ledgers of "app", and leave its index.
remove_ledgers_by_force() { bk-ledger list -o '%l\n' app | bk-ledger delete -y --force -; }

remove_ledger_nodes() {
	local id
	for id in $(bk-ledger list -o '%l ' app); do
		tree-check "$BK_CLUSTER" remove "$(printf /00/0000/L%04d "$id")"
	done
}

remove_log_nodes() {
	remove_ledger_nodes
	tree-check "$BK_CLUSTER" remove -bk/names/app
	tree-check "$BK_CLUSTER" remove -bk/chains
}

# finds_loaded_history REMOVE LOAD...: loads the first history beside the index of the second.
finds_loaded_history() {
	rm -r cluster
	cp -a indexed cluster
	$1
	"${@:2}" <metadata || [ $? = 73 ] # The records of the two logs may differ.
	start_bookies 2
	[ "$(bk-read --find id2 app)" = 'line id2' ]
	stop b1
	stop b2
}
