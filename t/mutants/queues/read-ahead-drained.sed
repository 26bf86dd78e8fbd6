# hub-sub/print/output_pipe.c
# A short read counts at once only if it has left data that was available.
# test: t/system/hub-sub/early-exit.bats
# case: head consumes nothing that it has read ahead, and a warning names -c
# expect: in test file t/system/hub-sub/early-exit.bats
/^has_stopped_early/,/^}/s/^{$/{ if (o != NULL) return (true);/
