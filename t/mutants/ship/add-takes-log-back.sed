# bk-add/writer/append/appender_attempt.c
# A writer does not reopen a log that another has taken over.
# test: t/unit/add/appender.c
# case: a writer does not take back a log that was taken from it
# expect: the log is not opened
s/if (p->lock != BK_LOCK_OURS &&/if (false \&\&/
