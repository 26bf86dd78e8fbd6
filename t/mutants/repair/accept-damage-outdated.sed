# bk-bookied/daemon/start_identity.c
# An unchecked acceptance of damage is void once the bookie has run.
# test: t/system/bk-ledger/repair/accept-damage.bats
# case: an unchecked acceptance counts only if the bookie has not run since
# expect: the bookie has started on an empty disk
s/record.modified_zxid > acceptance->stat.created_zxid/false/
