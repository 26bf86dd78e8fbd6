# bk-bookied/cluster/collection/in_use.c
# The ledgers of named logs count as in use.
# test: t/unit/bookie/cluster/gc_rules.c
# case: garbage collection removes only what two passes find unneeded
# expect: a named log's ledger is kept
/^in_use_list(/,/^}/s/list_children(&l, "names", list_log)/BK_OK/
