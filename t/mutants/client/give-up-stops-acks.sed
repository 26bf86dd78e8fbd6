# lib/client/ledger/writer/writer_close.c
# A writer that gives up acknowledges nothing after the end that it stores.
# test: t/unit/client/ledger/writer_rules.c
# case: a writer that gives up closes at its last acknowledged entry
# expect: no further entry is acknowledged
/No entry is acknowledged from now on/{n;d}
/assert(bk_pipeline_pending/d
