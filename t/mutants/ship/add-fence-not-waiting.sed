# bk-add/writer/append/appender_attempt.c
# After its first opening, a writer with --fence waits for the lock.
# test: t/unit/add/appender.c
# case: --fence takes a log only at the start
# expect: the writer waits for the lock
s/(!a->o->fence || a->was_open)/!a->o->fence/
