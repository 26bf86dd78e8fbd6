# lib/client/name/retention/named_log_retention.c
# The count limit does not count a ledger with unreadable metadata.
# test: t/unit/client/log/truncate_faults.c
# case: a ledger with corrupt metadata makes no older ledger expire
# expect: three readable ledgers remain
/^apply_count/,/^}/s/if (s.status != BK_OK)/if (false)/
