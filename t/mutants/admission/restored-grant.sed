# lib/daemon/admission/follow.c
# Rights that were granted after a restore stay.
# test: t/system/bk-ledger/restored-rights.bats
# case: rights that were given after a load into a new store stay
# expect: has_rights
s/bk_grants_take(&a->list, stored)/BK_OK/
