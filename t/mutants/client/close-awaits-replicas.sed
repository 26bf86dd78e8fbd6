# lib/client/ledger/writer/writer_close.c
# A close is reported only when the slower bookies have caught up.
# test: t/unit/client/ledger/writer_change.c
# case: a close waits for a slow bookie that will finish soon
# expect: the copies at that time
s/if (!bk_pipeline_settled(&w->pipeline))$/if (false)/
