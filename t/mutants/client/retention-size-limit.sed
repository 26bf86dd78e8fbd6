# lib/client/name/retention/named_log_retention.c
# The size limit keeps the ledger with which the log reaches it.
# test: t/unit/client/log/named_log.c
# case: retention by size
# expect: 120 bytes remain, rounded up to whole ledgers (15 entries)
s/scan->keep = part.from;/scan->keep = part.to;/
