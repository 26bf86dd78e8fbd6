# bk-add/writer/append/appender_attempt.c
# --fence applies only to the first opening of the log.
# test: t/unit/add/appender.c
# case: --fence takes a log only at the start
# expect: it does not fence
s/a->o->fence && !a->was_open,/a->o->fence,/
