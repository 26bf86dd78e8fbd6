# lib/client/name/retention/named_log_retention.c
# Retention keeps the start of a byte stream whose end it keeps.
# test: t/unit/client/log/named_log_rollover.c
# case: retention keeps the start of a stream that was reopened
# expect: a limit of 2 entries
s/status == BK_OK && s.in_stream && /false \&\& /
