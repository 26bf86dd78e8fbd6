# lib/client/name/retention/named_log_admin.c
# A truncation never removes the last ledger of a log.
# test: t/unit/client/log/named_log.c
# case: a named log can be truncated and deleted
# expect: the last ledger is never truncated
s/MIN(c->position, MAX(next->count, 1) - 1)/MIN(c->position, next->count)/
