# bk-add/writer/append/appender_attempt.c
# A writer does not create a deleted log again.
# test: t/unit/add/appender.c
# case: a writer neither creates a deleted log nor joins its namesake
# expect: the deletion is reported
s/(p->chain_id == -1 ||/(false ||/
