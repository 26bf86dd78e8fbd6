# bk-ledger/cluster/load.c
# A dumped log is not loaded if another log has its id.
# test: t/system/bk-ledger/guards.bats
# case: load gives no two logs the same id
# expect: run -73 bk-ledger load
s/has_foreign_chain(s, l, p))/false)/
