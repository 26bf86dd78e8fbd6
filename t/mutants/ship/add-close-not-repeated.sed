# bk-add/writer/append/appender.c
# With --wait, a failed close is repeated, so that readers see the last entries.
# test: t/unit/add/appender.c
# case: with --wait, a close that has failed is repeated
# expect: the log is opened again
s/if (a->state == WRITING && waiting_limit(a->waiting) != 0 &&/if (false \&\&/
