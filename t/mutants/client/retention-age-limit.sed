# lib/client/name/retention/named_log_retention.c
# A ledger expires only if its least possible age exceeds the limit.
# test: t/unit/client/log/retention_dates.c
# case: ledgers expire after a recorded step back of the only clock
# expect: a longer limit keeps both
s/if (e.age.least_ms > scan->limits.age_ms)/if (e.age.most_ms > scan->limits.age_ms)/
