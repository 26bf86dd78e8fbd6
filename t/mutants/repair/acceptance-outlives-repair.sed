# lib/meta/bookie/admin_cmd_receive.c
# A bookie withdraws the acceptance of damage once that damage is repaired.
# test: t/system/bk-ledger/repair/accept-damage.bats
# case: a repair of the accepted damage withdraws the acceptance
# expect: the acceptance stays
s/o->has_acceptance ? RETRY_DELAY : BK_FOREVER/BK_FOREVER/
