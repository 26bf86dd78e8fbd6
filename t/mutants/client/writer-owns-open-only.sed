# lib/client/ledger/writer/writer.c
# A writer does not change a ledger that is being recovered.
# test: t/unit/client/ledger/writer_rules.c
# case: a writer does not close a ledger that is being recovered
# expect: the close fails
s/if (m->state != BK_LEDGER_OPEN || !same_custom/if (!same_custom/
