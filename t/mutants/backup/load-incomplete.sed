# bk-ledger/cluster/load.c
# An incomplete dump is not loaded into a new cluster.
# test: t/system/bk-ledger/backup-safety.bats
# case: load overwrites nothing, reuses no id, and takes no incomplete or foreign dump
# expect: run -65 bk-ledger load < <(head -n -1 old)
s/if (in->complete >= (uint64_t)in->expected)/if (true)/
