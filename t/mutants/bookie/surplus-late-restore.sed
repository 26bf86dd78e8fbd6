# bk-bookied/cluster/collection/surplus.c
# A restore during the last check keeps a surplus copy.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy is kept after a restore during the last check
# expect: the copy is kept
/^surplus_free(/,/^}/s/!\*is_outdated &&//
