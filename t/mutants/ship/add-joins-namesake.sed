# bk-add/writer/append/appender_attempt.c
# A writer does not continue in a later log with the same name.
# test: t/unit/add/appender.c
# case: a writer neither creates a deleted log nor joins its namesake
# expect: the namesake is refused
s/p->chain_id != a->chain_id/false/
