# lib/client/name/lock/writer_lock.c
# The lock is identified by its owner too, because a restore can repeat an epoch.
# test: t/unit/client/log/lock_rules.c
# case: another owner with the same epoch has taken the lock
# expect: the append fails
s/strcmp(at->chain.lock_owner, lock->self) == 0);/true);/
