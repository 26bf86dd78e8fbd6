# bk-bookied/store/store_change.c
# A force request depends on the sync of an explicit LAC.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: an explicit LAC waits
/^store_write_lac(/,/^}/s/l->changed = (uint32_t)\*position;//
