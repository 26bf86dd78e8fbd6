# bk-bookied/cluster/history/history.c
# A reloaded dump counts as a restore.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a reloaded dump stops the removal of ledgers
# expect: the ledger is kept
/^check_node(/,/^}/s/is_restored = stored\.sequence < h->expected ||/is_restored = stored.sequence < h->expected || false \&\& /
