# lib/client/ledger/recovery/recover.c
# A recovery closes the ledger only when the recovered entries have their ack quorum.
# test: t/unit/client/ledger/recover_rules.c
# case: a ledger stays unclosed until its entries are written back
# expect: the ledger is not closed
s/bk_pipeline_settled(&rec->pipeline))/true)/
s/return (status == BK_OK ? bk_recover_close/rec->pipeline.head = rec->pipeline.next; &/
