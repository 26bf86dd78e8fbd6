# bk-ledger/repair/copy/ledger_move.c
# An open ledger is not moved.
# test: t/unit/client/repair/repair_rules.c
# case: an open ledger is not moved
# expect: the move fails
s/found->meta.state != BK_LEDGER_CLOSED)/false)/
