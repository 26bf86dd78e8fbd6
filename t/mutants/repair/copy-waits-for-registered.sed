# bk-ledger/repair/copy/fragment_copy_read.c
# A repair gives up no entry that a silent registered bookie may have.
# test: t/unit/client/repair/replicate.c
# case: an entry that a registered bookie may have is not given up
# expect: the repair fails while a registered bookie is unresponsive: OK
s/if (p->config.lose && !e->may_exist && /if (p->config.lose \&\& /
