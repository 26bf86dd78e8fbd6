# bk-ledger/repair/check/replica_check.c
# The entries of a ledger that is deleted during its check do not count as lost.
# test: t/unit/client/repair/deleted_ledger.c
# case: a deleted ledger is not lost
# expect: the check reports the deletion
s/status = confirm_existence(&k);/(void)confirm_existence(\&k);/
