# lib/client/name/lock/writer_lock.c
# A ledger that another client has fenced is not appended to a log.
# test: t/unit/client/log/lock_rules.c
# case: a ledger whose metadata has changed is not appended
# expect: the append fails
s/next, &unchanged, 1);/next, \&unchanged, 0);/
