# bk-bookied/store/store_add.c
# The response to an add waits for the sync of its journal record.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: an add waits
/^write_entry(/,/^}/s/l->changed = (uint32_t)position;//
