# bk-bookied/journal/replay.c
# The first batch after the checkpoint counts as not flushed.
# test: t/unit/bookie/store/store_rules.c
# case: limbo in the first batch after a flush survives a crash
# expect: the ledger is in limbo
s/r->found->last <= r->config->checkpoint}/r->found->last <= r->config->checkpoint + 1}/
