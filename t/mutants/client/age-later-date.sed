# lib/client/clock/age_clock.c
# Of the store's and the writer's date of an event, the more recent one counts.
# test: t/unit/client/log/retention_dates.c
# case: a writer whose clock was ahead only at first does not stop the expiry
# expect: both are kept until the writer's date expires
s/if (writer_ms < 0 || writer_ms > clock->store_ms ||/if (true ||/
