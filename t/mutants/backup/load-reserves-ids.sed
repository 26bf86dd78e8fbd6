# bk-ledger/cluster/load.c
# New ledgers do not get the ids of loaded ones.
# test: t/system/bk-ledger/backup-safety.bats
# case: load overwrites nothing, reuses no id, and takes no incomplete or foreign dump
# expect: -gt "$log"
s/id_counter_advance(s, l.highest)/EX_OK/
