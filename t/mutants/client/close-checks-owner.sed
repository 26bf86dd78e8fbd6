# lib/client/ledger/writer/writer_close.c
# A writer closes only a ledger that is open and its own.
# test: t/unit/client/ledger/writer_rules.c
# case: a writer does not close a ledger that is being recovered
# expect: the close fails
s/if ((\*status = bk_writer_check_owned(w, m)) != BK_OK)/if (false)/
