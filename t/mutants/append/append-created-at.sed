# lib/client/walk/log_ranges_time.c
# The gate's clock bounds the end of the previous ledger.
# test: t/system/bk-gate/rules.bats
# case: a forged time of creation hides no earlier ledger
# expect: the log shows
s/MAX(next\.created, next\.created_at_gate)/next.created/
