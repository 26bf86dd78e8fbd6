# lib/client/name/writer/named_log_reuse.c
# A writer confirms its lock between reading a parked ledger and claiming it.
# test: t/unit/client/log/lock_rules.c
# case: a parked ledger is not claimed with an unconfirmed lock
# expect: the open fails
s/(bk_writer_lock_confirm(lock))/(lock != NULL ? BK_OK : BK_EINVAL)/
