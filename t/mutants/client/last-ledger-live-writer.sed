# lib/client/name/retention/last_ledger.c
# The last ledger of a log with a live writer does not expire.
# test: t/unit/client/log/last_ledger.c
# case: a closed ledger stays if a metadata request is refused
# expect: request 3: the expiry fails
s/if (holder.is_alive)/if (false)/
