# bk-bookied/store/store_limbo.c
# The ledgers that list the bookie stay in limbo when the others leave it.
# test: t/unit/bookie/cluster/loss_rules.c
# case: an unknown loss affects every ledger that lists the bookie
# expect: a ledger without a trace stays in limbo
/^store_limbo_narrow(/,/^}/s/store_set_limbo(s, ids\[i\], true)/0/
