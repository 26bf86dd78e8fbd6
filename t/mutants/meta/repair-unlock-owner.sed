# lib/meta/underrep/underrep_lock.c
# A client removes only its own repair lock.
# test: t/unit/meta/underrep.c
# case: only one session holds a ledger's repair lock
# expect: the lock remains
/^bk_underrep_unlock(/,/^}/s/bk_underrep_check_lock(tree, ledger_id)/BK_OK/
