# lib/client/ledger/writer/writer_close.c
# A writer closes its ledger at the last acknowledged entry.
# test: t/unit/client/ledger/writer_rules.c
# case: a writer that gives up closes at its last acknowledged entry
# expect: the ledger ends at the first entry
s/m->last_entry = bk_writer_lac(w);/m->last_entry = bk_writer_pushed(w);/
