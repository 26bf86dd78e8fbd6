# bk-bookied/cluster/collection/gc.c
# A surplus copy is kept after a restore.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a missing history node stops the removal of ledgers
# expect: a surplus copy is kept
/^note_looked_up(/,/^}/s/p->ndoubted += is_suspect;/is_suspect = false;/
