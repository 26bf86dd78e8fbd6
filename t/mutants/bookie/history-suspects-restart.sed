# bk-bookied/cluster/history/history.c
# The suspect ledgers stay suspect after a restart.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a missing history node stops the removal of ledgers
# expect: a restart does not forget the restore
/^check_node(/,/^}/s/h->next\.suspects = stored\.suspects;//
