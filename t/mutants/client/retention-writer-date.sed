# lib/client/name/retention/named_log_retention.c
# A ledger that its writer has dated recently does not expire.
# test: t/unit/client/log/retention_dates.c
# case: a writer and this machine outvote a store whose clock is behind
# expect: both ledgers are kept
s/if (bk_age_clock_is_recent(clock, s.writer_ms,/if (false \&\& bk_age_clock_is_recent(clock, s.writer_ms,/
