# lib/client/name/lock/writer_lock.c
# A writer that the bookies would refuse does not take the lock.
# test: t/unit/client/log/lock_rules.c
# case: a refused writer does not take the lock
# expect: it is refused
s/if (!is_allowed(lock, request, refusal))/if (false)/
