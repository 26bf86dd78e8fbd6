# hub-sub/print/output_pipe.c
# A stop or a pause leaves one message, so that the last read can count.
# test: t/system/hub-sub/early-exit.bats
# case: after SIGTERM or in a pause, the reader comes back for one more message
# expect: in test file t/system/hub-sub/early-exit.bats
s/return (begun + 1);/return (begun);/
