#!/usr/bin/env bats
# The format of a position that bk-journal writes with --mask. Release 0.8.0 refuses a
# position that has fewer than three newlines.
# suite: ops
# stores: local
# bats file_tags=root,extra

load ../lib/shell/common
load ../lib/shell/journal
load ../system/bk-add/journal/add-journal

# last_value KEY: prints the quoted value of that key in the last ledger.
last_value() {
	bk-ledger show "$(bk-ledger list -o '%l\n' log | tail -n 1)" |
	    awk -F '\t' -v key="$1" '$2 == key { print $3 }'
}

@test "a masked position of the journal has version 2, but is carried in version 1" {
	journal_say token=1
	resume --mask 'token=\K.*' -- -t test
	[ "$(last_value bk.journal)" = '"\n2\t\t0\t0\t"' ]
	echo '{}' | bk-add log
	[[ $(last_value bk.journal.carried) = *';x=0\n\n0\n1\n"' ]]
	journal_say later
	resume -- -t test
	says 'token=* later'
}

@test "an empty ledger records the bytes that were omitted before its position" {
	journal_say kept noise
	resume --omit ^noise -- -t test
	journal_say noise
	resume --omit ^noise -- -t test
	[[ $(last_value bk.journal.omitted) =~ ^\"?[1-9][0-9]+\"?$ ]] || fail "$(bk-ledger show log)"
}
