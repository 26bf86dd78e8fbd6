# lib/connect/overlap.c
# The diagnostics of overlapping operands keep their order.
# test: t/system/bk-ledger/many-logs.bats
# case: the failure of a slow operand is reported before that of a quick one
# expect: known: 999
s/if (t == NULL || t->has_turn ||/if (true || t == NULL ||/
