# lib/client/name/writer/named_log_fenced.c
# A writer that was fenced in order to stop it does not continue.
# test: t/unit/client/log/lock_rules.c
# case: a writer that is told to stop does not continue
# expect: the writer fails, and creates no further ledger
s/bk_count_client_keys(m) != bk_count_client_keys(own)/false/
