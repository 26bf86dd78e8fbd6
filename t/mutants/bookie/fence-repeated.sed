# bk-bookied/store/store_change.c
# A repeated fence depends on the sync of the first one.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: a repeated fence waits
/^store_fence(/,/^}/s/\*position = store_required_position(s, l);//
