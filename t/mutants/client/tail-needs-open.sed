# lib/client/ledger/reader/reader_tail.c
# Copies confirm no entry of a ledger that is in recovery.
# test: t/unit/client/ledger/reader_tail.c
# case: copies do not count in a ledger that is in recovery
# expect: only safe entries are confirmed
s/if (may_have_recovered_copies(r))/if (false \&\& may_have_recovered_copies(r))/
