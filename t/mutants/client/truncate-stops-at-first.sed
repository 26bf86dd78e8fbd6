# lib/client/name/retention/named_log_admin.c
# A truncation deletes no ledger that the log still lists.
# test: t/unit/client/log/named_log.c
# case: a named log can be truncated and deleted
# expect: the two newest ledgers remain
s/MIN((size_t)(to - from), page.n - first)/page.n - first/
