# lib/client/name/retention/named_log_retention.c
# The count limit does not count a ledger that continues another.
# test: t/unit/client/log/named_log_rollover.c
# case: a count limit ignores automatic rollovers
# expect: a count of 1 keeps whole runs
s/position = (uint64_t)s.run_position;/;/
