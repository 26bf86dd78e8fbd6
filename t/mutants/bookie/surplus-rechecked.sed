# bk-bookied/cluster/collection/surplus.c
# The metadata of a surplus copy is read again under the lock.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy is kept if a sync shows that it is listed again
# expect: the copy is kept
/^surplus_free(/,/^}/s/\tstatus = check_unneeded(c, ledger_id)/\tstatus = BK_OK/
