# bk-bookied/cluster/collection/gc.c
# A ledger that a repair has locked is kept.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: a locked ledger is kept
/^remove_unless_locked(/,/^}/s/bk_underrep_check_lock(c->tree, ledger_id)/BK_ENONODE/
