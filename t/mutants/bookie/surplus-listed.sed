# bk-bookied/cluster/collection/surplus.c
# A copy is kept if the metadata lists this bookie again.
# test: t/unit/bookie/cluster/gc_rules.c
# case: a surplus copy is kept if a sync shows that it is listed again
# expect: the copy is kept
/^check_unneeded(/,/^}/s/bk_ledger_meta_needs_bookie(&m, c->bookie_id)/false/
