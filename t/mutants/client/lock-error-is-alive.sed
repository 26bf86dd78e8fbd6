# lib/client/name/lock/writer_lock.c
# A lock that cannot be read counts as held.
# test: t/unit/client/log/lock_rules.c
# case: a lock that cannot be read counts as held
# expect: its writer counts as alive
s/{.is_alive = status != BK_ENONODE}/{.is_alive = false}/
