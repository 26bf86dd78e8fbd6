# bk-ledger/cluster/load.c
# A dump is not loaded if one of its ids belongs to an unrelated ledger.
# test: t/system/bk-ledger/backup-safety.bats
# case: load overwrites nothing, reuses no id, and takes no incomplete or foreign dump
# expect: [[ $output = *'would overwrite an unrelated one'* ]]
s/(n.other_ledger || strcmp/(strcmp/
