# lib/client/core/lac.c
# Only a recovery that accepts loss does without the fence of a damaged bookie.
# test: t/unit/client/ledger/recover_rules.c
# case: EIO does not show that a bookie is fenced
# expect: no entry is read
s/if (q->lose && bk_lost_is_damage(status))/if (bk_lost_is_damage(status))/
