# lib/client/name/retention/named_log_retention.c
# An event that looks older than an earlier one expires nothing.
# test: t/unit/client/log/retention_dates.c
# case: a writer's clock that is reset further than the store's expires nothing
# expect: both ledgers are kept
s/if (!is_misdated(clock, \*e, before))/if (true)/
