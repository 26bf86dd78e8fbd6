# bk-bookied/store/store_change.c
# A discarded ledger is fenced.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a stop
# expect: at once: a discarded ledger is fenced
/^revive_fenced(/,/^}/s/l->fenced = l->limbo = 1/l->limbo = 1/
