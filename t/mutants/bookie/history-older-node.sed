# bk-bookied/cluster/history/history.c
# An older history node reveals a restore.
# test: t/unit/bookie/cluster/gc_rules.c
# case: an older history node stops the removal of ledgers
# expect: the ledger is kept
/^check_node(/,/^}/s/is_restored = stored\.sequence < h->expected/is_restored = false/
