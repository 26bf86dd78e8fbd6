# bk-add/bk-ship/files/abandoned.c
# A shipper ends only a log whose lock is free.
# test: t/unit/add/takeover.c
# case: a shipper does not end a log whose writer has the lock
# expect: the writer is not fenced
s/probe.lock != BK_LOCK_FREE/false/
s/!bk_lock_owner_running(at->chain.lock_owner)/true/
