# bk-bookied/cluster/collection/surplus.c
# A surplus copy is kept if entries of its ledger were given up.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy is kept if entries were given up
# expect: the copy is kept
/^check_unneeded(/,/^}/s/has_given_up(&m)/false/
