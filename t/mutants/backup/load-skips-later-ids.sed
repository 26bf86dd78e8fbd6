# bk-ledger/cluster/load.c
# A new store skips the ids that the cluster may have issued after the dump.
# test: t/system/bk-ledger/backup-safety.bats
# case: load overwrites nothing, reuses no id, and takes no incomplete or foreign dump
# expect: -gt "$later"
s/id_counter_advance(s, l->counter)/EX_OK/
