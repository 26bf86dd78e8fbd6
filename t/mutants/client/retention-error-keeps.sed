# lib/client/name/retention/named_log_retention.c
# A scan that has failed expires nothing.
# test: t/unit/client/log/deletion_rules.c
# case: nothing expires if the store's clock cannot be read
# expect: all ledgers are kept
/report no ledger as expired/,/^}/s/if (status != BK_OK)/if (false)/
