# lib/meta/admission/admitted.c
# A load does not admit a revoked key.
# test: t/system/bk-ledger/admission.bats
# case: a load does not readmit a revoked key, nor replace a newer one
# expect: bk-ledger load
s/!bk_admitted_is_revoked(l, k->key) &&//
