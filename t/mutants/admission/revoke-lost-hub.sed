# bk-ledger/admission/admission.c
# "revoke" names a hub that may serve shards without a session.
# test: t/system/bk-ledger/admission.bats
# case: revoke names a hub that has lost its session, but not one that was stopped
# expect: expected exit code 75
s/status = check_lost_hub(t, missing);/(void)check_lost_hub;/
