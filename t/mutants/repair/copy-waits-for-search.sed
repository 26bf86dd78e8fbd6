# bk-ledger/repair/copy/fragment_copy_read.c
# A repair gives up no entry while a bookie could not be searched.
# test: t/unit/client/repair/replicate.c
# case: entries are given up only after every registered bookie has responded
# expect: the repair fails
s/if (unsearched != NULL && !e->may_exist/if (false \&\& !e->may_exist/
