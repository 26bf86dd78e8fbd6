# bk-ledger/bookies/retire.c
# A bookie is removed only after its ledgers have moved.
# test: t/system/bk-ledger/guards.bats
# case: a retired bookie leaves no ledger behind
# expect: the ledger still lists the bookie
s/else if (n > 0)/else if ((n = 0) > 0)/
