# bk-ledger/repair/copy/ledger_repair_raise.c
# Only a closed ledger gains copies.
# test: t/unit/client/repair/repair_rules.c
# case: the ledger of an unknown writer gains no copies
# expect: the write quorum is unchanged
s/status = m->state == BK_LEDGER_CLOSED ? add_copies/status = true ? add_copies/
