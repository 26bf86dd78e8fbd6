# bk-bookied/cluster/history/history.c
# A missing history node reveals a restore.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a missing history node stops the removal of ledgers
# expect: the ledger is kept
/^check_node(/,/^}/s/is_restored = h->expected > 0/is_restored = false/
