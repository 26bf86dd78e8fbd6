# bk-ledger/admission/admission.c
# A restore applies the file of revocations.
# test: t/system/bk-ledger/admission.bats
# case: a restore prints whom it admits, and honours the file of revocations
# expect: because it is revoked
s/bk_admitted_take_revocations(l, &u->recorded)/BK_OK/
