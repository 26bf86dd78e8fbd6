# hub-sub/print/output_hold.c
# A read of several messages does not count if the reader has exited.
# test: t/system/hub-sub/early-exit.bats
# case: head consumes nothing that it has read ahead, and a warning names -c
# expect: in test file t/system/hub-sub/early-exit.bats
s/return (bk_clock_now() + HOLD_TIME);/return (0);/
