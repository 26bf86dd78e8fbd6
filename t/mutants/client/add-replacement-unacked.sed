# lib/client/core/add/add_pipeline.c
# A replacement bookie does not inherit the acknowledgements of its predecessor.
# test: t/unit/client/ledger/writer_rules.c
# case: the copy on a bookie that is replaced does not count
# expect: nothing is acknowledged without the spare
s/bk_pipeline_unit(p, n)->acked &= ~bk_pipeline_bit(m);/;/
