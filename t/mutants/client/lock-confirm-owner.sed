# lib/client/name/lock/writer_lock.c
# A lock that another writer has taken is not confirmed.
# test: t/unit/client/log/lock_rules.c
# case: a writer that has lost its lock appends nothing
# expect: the lock is not confirmed
s/status == BK_OK && !still_owned(lock, &at) ? BK_EFENCED : status/status/
