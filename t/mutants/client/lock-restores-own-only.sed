# lib/client/name/lock/writer_lock.c
# A writer recreates its lock node only if no other writer has taken over.
# test: t/unit/client/log/lock_rules.c
# case: a writer that has lost its lock appends nothing
# expect: the lock node is not recreated
s/if (!still_owned(lock, &at))$/if (false)/
