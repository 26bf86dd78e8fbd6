# bk-bookied/store/store_change.c
# A removal counts as durable only after its sync.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: a fence of a deleted ledger waits
/^remove_ledger(/,/^}/s/l->changed = (uint32_t)position;//
