# lib/client/name/retention/last_ledger.c
# The placeholder fences a writer that is about to recreate its lock.
# test: t/unit/client/log/deletion_rules.c
# case: the expiry of the last ledger fences the writer's lock
# expect: the epoch is incremented
s/next.chain.epoch++;//
