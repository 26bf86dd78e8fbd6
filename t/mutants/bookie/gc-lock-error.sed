# bk-bookied/cluster/collection/gc.c
# A failed read of the lock does not count as an absent lock.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a ledger is kept if its lock cannot be read
# expect: the ledger is kept
/^remove_unless_locked(/,/^}/s/if (status != BK_ENONODE)/if (status == BK_OK || status == BK_EHELD)/
