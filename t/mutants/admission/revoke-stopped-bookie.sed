# bk-ledger/admission/revoke.c
# A bookie without a session has not confirmed a revocation.
# test: t/system/bk-ledger/admission.bats
# case: revoke exits 75 and names the daemons that have not confirmed
# expect: by hub
s/l, true,/l, false,/
