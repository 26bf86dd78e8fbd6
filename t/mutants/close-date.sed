# lib/client/name/retention/last_ledger.c life
# The store's clock alone does not date the end of a log's last ledger.
# expect: is gone after
# seed: 203
s/MAX(m->ctime_ms, stored_ms)/m->ctime_ms/
s/bk_age_clock_date(&clock, time_ms, stored_ms)/MAX(time_ms, started_ms)/
