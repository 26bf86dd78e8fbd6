# lib/client/ledger/recovery/recover_close.c
# A recovery does not close a ledger whose metadata has become open again.
# test: t/unit/client/ledger/recover_rules.c
# case: a recovery does not close a ledger that is open again
# expect: the ledger stays open
s/if (m->state != BK_LEDGER_IN_RECOVERY || m->nfragments == 0/if (m->nfragments == 0/
