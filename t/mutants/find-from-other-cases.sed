# bk-read/match/folded_set.c
# With -i, a list finds every case of a letter, including those that occur in no line of it.
# test: t/system/bk-read/read-find-from.bats
# case: with -i, a list of non-ASCII lines finds what each line finds alone
# expect: cmp - found
s/s->lowest\[other\] = lowest;/s->lowest[other] = other == c ? lowest : 0;/
