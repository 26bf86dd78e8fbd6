# bk-ledger/repair/copy/fragment_copy_read.c
# A repair gives up no entry that a bookie refuses to return.
# test: t/unit/client/repair/repair_rules.c
# case: an entry that a bookie refuses to return is not given up
# expect: no entry is recorded as lost
s/if (p->config.lose && !e->may_exist && !e->refused)/if (p->config.lose \&\& !e->may_exist)/
