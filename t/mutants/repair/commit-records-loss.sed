# bk-ledger/repair/copy/copy_commit.c
# A repair records the entries that it has given up.
# test: t/unit/client/repair/replicate.c
# case: entries without a replica are given up only on request
# expect: the repair succeeds with the lose option
s/\*status = record_lost(k, m);/;/
