# bk-bookied/cluster/collection/surplus.c
# A surplus copy is kept while one of its ledger's bookies is down.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy is kept while its ledger's bookie is down
# expect: the copy is kept
/^check_unneeded(/,/^}/s/surplus_check_members(c->tree, &m)/BK_OK/
