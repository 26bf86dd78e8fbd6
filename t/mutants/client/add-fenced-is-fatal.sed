# lib/client/core/add/add_pipeline_member.c
# A writer stops when a bookie reports the ledger as fenced.
# test: t/unit/client/ledger/writer.c
# case: bookies fence a writer that cannot reach the metadata store
# expect: the next add is fenced
s/if (status == BK_EFENCED || status == BK_EUA)/if (status == BK_EUA)/
