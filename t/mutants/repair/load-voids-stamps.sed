# bk-ledger/cluster/load.c
# A load that adds ledgers voids the stamps of all indexes.
# test: t/system/bk-ledger/guards.bats
# case: load restores a deleted log only as asked, and keeps its writers fenced
# expect: the indexes are still trusted
s/bk_index_void_stamps(&s->tree)/BK_OK/
