# bk-bookied/store/store_change.c
# A ledger's later responses depend on the sync of its fence.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: a repeated fence waits
/^set_fence(/,/^}/s/l->changed = (uint32_t)\*position;//
