# bk-bookied/store/store_change.c
# A discarded ledger is in limbo.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a stop
# expect: at once: a discarded entry is not denied
/^revive_fenced(/,/^}/s/l->fenced = l->limbo = 1/l->fenced = 1/
