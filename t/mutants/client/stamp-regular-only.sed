# bk-ledger/index/index_plan.c
# An index gets no stamp if a reader would report one of its ledgers.
# test: t/unit/client/log/index_rules.c
# case: a ledger whose end may be lost is not ruled out
# expect: the ledger is opened
/^indexer_plan_stamp(/,/^}/s/i < plan->irregular.set.n/false/
