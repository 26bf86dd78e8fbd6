# bk-bookied/cluster/collection/surplus.c
# A surplus copy of an open ledger is kept.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy of an open ledger is kept
# expect: the copy is kept
/^check_unneeded(/,/^}/s/m\.state != BK_LEDGER_CLOSED ||//
