# lib/client/ledger/writer/writer_change.c
# A writer stops counting a bookie before it stores that bookie's replacement.
# test: t/unit/client/ledger/writer_rules.c
# case: the copy on a bookie that is replaced does not count
# expect: nothing is acknowledged during the change
s/bk_pipeline_replacing(&w->pipeline, chosen);//
