# lib/client/ledger/recovery/recover_close.c
# A recovery closes a ledger whose last entry states a negative length.
# test: t/system/bk-ledger/bad-ledgers.bats
# case: a ledger whose last entry states a negative length is exported and closed
# expect: invalid length
s/MAX(rec->length, 0)/rec->length/
