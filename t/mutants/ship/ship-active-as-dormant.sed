# bk-add/bk-ship/source/dormancy.c
# The reuse of a file causes a warning unless the file was dormant.
# test: t/unit/add/histories.c
# case: the reuse of a file is silent only if the file was known to be idle
# expect: setting 0: a file that was idle for hours
s/if (!g->dormant || a->has_overflow/if (a->has_overflow/
