# lib/crypto/trust.c
# A revocation closes the connections of its key.
# test: t/system/bk-ledger/admission.bats
# case: revoke closes the connections of all keys, and the name can be admitted again
# expect: await sub
/^bk_trust_source_changed(/,/^}/s/call_watches(t);//
