# bk-ledger/repair/copy/fragment_copy_read.c
# A repair gives up an entry only on request.
# test: t/unit/client/repair/replicate.c
# case: entries without a replica are given up only on request
# expect: the repair fails: OK
s/if (p->config.lose && !e->may_exist/if (!e->may_exist/
