# lib/crypto/rights.c
# No pattern covers a ledger without a name.
# test: t/unit/base/rights.c
# case: no pattern covers a name that is empty or contains a NUL
# expect: the empty name is not allowed
/^covers(/,/^}/s/name\.len == 0 ||//
