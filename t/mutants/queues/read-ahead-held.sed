# hub-sub/print/output_hold.c
# A read of several messages from a pipe counts only once the reader reads again.
# test: t/system/hub-sub/early-exit.bats
# case: a reader that fails after a long time gets its last read again
# expect: in test file t/system/hub-sub/early-exit.bats
s/run->end <= o->pipe.confirmed/true/
