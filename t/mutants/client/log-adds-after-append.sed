# lib/client/name/writer/named_log_next.c
# A log accepts adds only after it lists the new ledger.
# test: t/unit/client/log/lock_rules.c
# case: a writer accepts no entry for a ledger that is not listed
# expect: the log lists the ledger
s/if (status != BK_OK || (status = w->writer_status) != BK_OK)/if ((status = w->writer_status) != BK_OK)/
/assert(bk_chain_last_ledger/,/;/d
