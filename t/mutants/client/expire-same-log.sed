# lib/client/name/retention/named_log_admin.c
# Retention truncates only the log that it has examined, and not a new one of that name.
# test: t/unit/client/log/named_log.c
# case: retention spares a new log that has taken the name
# expect: the old log is not found
s/^\treturn (log_status(truncate_chain(&c, expiry->position)));/\treturn (bk_named_log_truncate(client, name, expiry->position));/
