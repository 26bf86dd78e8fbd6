# lib/client/name/retention/last_ledger.c
# The last ledger does not expire if its writer has dated it recently.
# test: t/unit/client/log/retention_dates.c
# case: a writer and this machine outvote a store whose clock is behind
# expect: a last ledger is kept too
s/if (bk_age_clock_is_recent(&clock, MAX/if (false \&\& bk_age_clock_is_recent(\&clock, MAX/
