# bk-bookied/cluster/collection/gc.c
# A pass checks for a restore again after it has read the metadata.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a restore during a pass stops the removal of ledgers
# expect: the ledger is kept
/^look_up(/,/^}/s/history_check(g->history)/BK_OK/
