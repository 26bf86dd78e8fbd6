# bk-ledger/backup/restore_target.c
# A restore does not write into a cluster that has data.
# test: t/system/bk-ledger/backup-restore.bats
# case: a cluster that is in use is refused, until it has been emptied
# expect: [[ $output = *"stop hub-relay (process ${pid[h1]} "*'has data (1 log(s)'* ]]
s/n + names.nchildren > 0/false/
