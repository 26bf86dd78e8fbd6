# lib/client/ledger/recovery/recover_close.c
# A recovery that accepts loss waits for a registered bookie that has the length.
# test: t/unit/client/ledger/recover_rules.c
# case: accepting loss gives up no length of a registered bookie
# expect: the ledger is not closed
s/if (!rec->lose || may_exist)/if (!rec->lose)/
