# lib/client/ledger/writer/writer.c
# A bookie that refuses a late add because of the close does not stop the writer.
# test: t/unit/client/ledger/writer.c
# case: a late refusal does not fail a close
# expect: the close succeeds
s/status != BK_EFENCED || !w->close_running/status != BK_EFENCED || w != NULL/
