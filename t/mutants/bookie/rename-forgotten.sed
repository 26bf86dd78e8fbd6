# bk-bookied/cluster/identity/cookie.c
# A new bookie that takes a renamed bookie's old id removes the record of that rename.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: a new bookie with the old id ends the rename
s/status = forget_renamed(k);/status = BK_OK;/
