# bk-ledger/backup/restore_marker.c
# A restore changes nothing after another one has taken over.
# test: t/system/bk-ledger/backup-restore.bats
# case: a restore that another one has superseded changes nothing
# expect: prints_nothing bk-ledger list
s/bk_node_multi(t->meta, ops, 2, &failed)/bk_node_multi(t->meta, ops + 1, 1, \&(size_t){0})/
