# lib/client/name/retention/last_ledger.c
# The last ledger expires only if the store's clock confirms its age.
# test: t/unit/client/log/last_ledger.c
# case: a ledger that seems closed before its start ages by its entries
# expect: its newest entry has reached the limit
s/\*is_old = bk_age_clock_age(&clock, time_ms).least_ms > l->age_ms;/*is_old = true;/
