# bk-ledger/repair/check/replica_check_read.c
# The copies of a bookie that does not respond do not count as intact.
# test: t/unit/client/repair/replicate.c
# case: a list that is refused for 60 s hides no missing entry
# expect: the entry is restored
s/^\t\t\tmark_unresponsive(k);//
