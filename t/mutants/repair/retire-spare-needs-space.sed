# bk-ledger/bookies/retire_check.c
# Each spare bookie must have space for the data that only it can take.
# test: t/unit/client/repair/removal_rules.c
# case: a bookie is not retired if a ledger's only spare lacks space
# expect: the check fails
s/if (nspares == 1)/if (false)/
