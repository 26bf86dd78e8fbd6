# lib/client/ledger/recovery/recover_close.c
# A recovery does not change the end of a ledger that is already closed.
# test: t/unit/client/ledger/recover_rules.c
# case: a recovery adopts the end that another one has stored
# expect: the end is unchanged
s/if (m->state == BK_LEDGER_CLOSED)/if (false)/
s/if (m->state != BK_LEDGER_IN_RECOVERY || m->nfragments == 0/if (m->nfragments == 0/
