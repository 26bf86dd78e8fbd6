# bk-ledger/cluster/load.c
# Loading a dump does not overwrite the metadata of an existing log.
# test: t/system/bk-ledger/backup-safety.bats
# case: load overwrites nothing, reuses no id, and takes no incomplete or foreign dump
# expect: bk-read app | cmp - <(seq 2)
s/status = n.old.state == BK_CHAIN_DELETED ?/status = strcmp(kind, "chain") == 0 ?/
