# bk-ledger/admission/admit.c
# The logs of a revoked machine do not pass to another name.
# test: t/system/bk-ledger/admission.bats
# case: a name that overlaps a revoked one is refused while that one has logs
# expect: run -73 admit b db1
s/!bk_own_logs_overlap(other, r->name)/true/
