# hub-sub/print/output_pipe.c
# The number of reads reveals a shell loop that no poll has seen.
# test: t/system/hub-sub/early-exit.bats
# case: a shell loop that is too fast for every poll repeats nothing
# expect: in test file t/system/hub-sub/early-exit.bats
s/p->reports + 1 >= bytes/false/
