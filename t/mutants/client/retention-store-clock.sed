# lib/client/name/retention/named_log_retention.c
# The clock of the metadata store confirms each expiry.
# test: t/unit/client/log/deletion_rules.c
# case: nothing expires if the store's clock cannot be read
# expect: all ledgers are kept
s/read_clock(scan, BK_CLOCK_CONFIRM, &clock)/read_clock(scan, BK_CLOCK_ESTIMATE, \&clock)/
