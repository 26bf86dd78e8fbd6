# hub-sub/print/output_pipe.c
# The last message is written alone, so that the reader comes back for it.
# test: t/system/hub-sub/early-exit.bats
# case: the writes double, the last message is alone, and a read counts after the next
# expect: in test file t/system/hub-sub/early-exit.bats
s/MAX(o->count - 1, 1)/o->count/
