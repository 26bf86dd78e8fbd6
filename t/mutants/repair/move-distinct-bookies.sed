# bk-ledger/repair/copy/ledger_move.c
# A ledger is not moved to a bookie that already stores it.
# test: t/unit/client/repair/repair_rules.c
# case: a ledger is not moved to one of its own bookies
# expect: the move fails
s/bk_ledger_meta_needs_bookie(m, v->move->to))/false)/
