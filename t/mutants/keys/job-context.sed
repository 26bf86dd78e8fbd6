# lib/api/python/bk/aio/_handlers.py
# A job of bk.aio does not see the context variables of another job.
# test: t/system/libbk/python-jobs.bats
# case: each job of bk.aio runs in its own copy of the context of run()
# expect: assert seen ==
s/self.context.copy()/self.context/
