# bk-bookied/store/store_add.c
# The response to an add of a batch waits for the sync of its journal record.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: a batch waits
/^add_batch(/,/^}/s/l->changed = (uint32_t)position;//
