# bk-ledger/repair/copy/ledger_move.c
# A ledger that has changed since its survey is not moved.
# test: t/unit/client/repair/repair_rules.c
# case: a ledger that has changed since its survey is not moved
# expect: the move fails
s/if (found->version != v->move->version ||/if (false ||/
