# bk-bookied/store/store_change.c
# A ledger is fenced before it leaves limbo.
# test: t/unit/bookie/store/store_rules.c
# case: a ledger that may be lost is neither denied nor written
# expect: it leaves limbo with a fence
/^store_limbo_end(/,/^}/s/!l->fenced && set_fence/false \&\& set_fence/
/^store_limbo_end(/,/^}/s/assert(l->fenced);//
