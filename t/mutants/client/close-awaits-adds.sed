# lib/client/ledger/writer/writer_close.c
# A close waits for the pending adds.
# test: t/unit/client/ledger/writer.c
# case: a close waits for the pending adds
# expect: the metadata includes all entries
s/if (bk_pipeline_pending(&w->pipeline) > 0 || w->change.running/if (w->change.running/
/assert(bk_pipeline_pending/d
