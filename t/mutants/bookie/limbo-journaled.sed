# bk-bookied/store/store_limbo.c
# A ledger's limbo is journaled.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a crash
# expect: after a replay: a gap in limbo is not denied
/^store_set_limbo(/,/^}/s/JOURNAL_LIMBO/99/
