# lib/client/name/retention/named_log_admin.c
# A log with a live writer is not deleted.
# test: t/unit/client/log/named_log.c
# case: a named log can be truncated and deleted
# expect: a log with a live writer cannot be deleted
s/if (holder.is_alive)/if (false)/
