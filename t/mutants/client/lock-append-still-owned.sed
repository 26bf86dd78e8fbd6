# lib/client/name/lock/writer_lock.c
# A writer that has lost the lock appends no ledger.
# test: t/unit/client/log/lock_rules.c
# case: a writer that has lost its lock appends nothing
# expect: the append fails
s/if (!still_owned(lock, &at) ||$/if (false ||/
