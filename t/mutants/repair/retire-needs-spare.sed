# bk-ledger/bookies/retire_check.c
# A bookie is not retired while one of its ledgers has no spare bookie.
# test: t/system/bk-ledger/repair/retire.bats
# case: a retirement is refused if a ledger has no spare bookie
# expect: has no spare bookie
s/if (scan->no_spare >= 0)/if (false)/
