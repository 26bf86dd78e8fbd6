# lib/tool/async_stdout.c
# A short read counts at once only if it has left data that was available.
# test: t/system/hub-sub/early-exit.bats
# case: head consumes nothing that it has read ahead, and a warning names -c
# expect: in test file t/system/hub-sub/early-exit.bats
/^bk_async_stdout_is_inside_write/,/^}/s/^{$/{ if (o != NULL) return (true);/
