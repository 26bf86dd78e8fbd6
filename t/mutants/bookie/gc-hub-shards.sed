# bk-bookied/cluster/collection/in_use.c
# The ledgers of hub shards count as in use.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: a hub's ledger is kept
/^in_use_list(/,/^}/s/list_children(&l, "shards", list_shard)/BK_OK/
