# hub-relay/persistence/log_ledger.c
# A log fails when its ledger is fenced.
# test: t/unit/hub/log/hub_log.c
# case: a new owner fences the previous one
# expect: the first hub's log fails with BK_ECLOSED (OK)
s/if (g->state != LEDGER_CLOSING)$/if (g->state != LEDGER_CLOSING \&\& status != BK_EFENCED)/
