# lib/client/name/lock/writer_lock.c
# Each acquisition of a writer lock increments the epoch.
# test: t/unit/client/log/lock_rules.c
# case: a writer that has lost its lock appends nothing
# expect: the takeover increments the epoch
s/next.chain.epoch++;//
