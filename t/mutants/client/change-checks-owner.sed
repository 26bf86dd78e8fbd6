# lib/client/ledger/writer/writer_change.c
# An ensemble changes only while the ledger is open and the writer's own.
# test: t/unit/client/ledger/writer_rules.c
# case: a writer replaces no bookie during a recovery
# expect: no fragment is added
s/if ((\*status = bk_writer_check_owned(w, m)) != BK_OK)/if (false)/
