# bk-ledger/ledgers/du.c
# du fails if its sizes omit an open ledger.
# test: t/system/bk-ledger/complete-lists.bats
# case: du fails if it cannot measure an open ledger
# expect: expected exit code 77
s/if (sh->unmeasured == 0)/if (sh->unmeasured < SIZE_MAX)/
