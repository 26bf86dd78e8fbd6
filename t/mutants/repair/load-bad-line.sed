# bk-ledger/cluster/load.c
# A dump with a malformed line is not loaded.
# test: t/system/bk-ledger/guards.bats
# case: load restores a deleted log only as asked, and keeps its writers fenced
# expect: the metadata has changed
s/if (status == EX_OK && s != NULL)/if (s != NULL)/
s/status = load(s, &in);/status |= load(s, \&in);/
