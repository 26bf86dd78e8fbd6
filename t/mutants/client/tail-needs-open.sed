# lib/client/ledger/reader/reader_tail.c
# Copies confirm no entry of a ledger that is in recovery.
# test: t/unit/client/ledger/reader_tail.c
# case: copies do not count in a ledger that is in recovery
# expect: only safe entries are confirmed
s/if (r->meta.state != BK_LEDGER_OPEN)/if (false)/
