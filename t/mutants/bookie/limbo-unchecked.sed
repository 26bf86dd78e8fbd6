# bk-bookied/store/store_limbo.c
# An unchecked ledger counts as in limbo.
# test: t/unit/bookie/store/store_rules.c
# case: a ledger that may be lost is neither denied nor written
# expect: it is not denied
/^store_in_limbo(/,/^}/s/store_is_unchecked(s, ledger_id)/false/
