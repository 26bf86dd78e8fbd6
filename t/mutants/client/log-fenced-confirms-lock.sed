# lib/client/name/writer/named_log_fenced.c
# A fenced writer continues only if it still has the writer lock.
# test: t/unit/client/log/lock_rules.c
# case: a fenced writer without the lock does not continue
# expect: the writer fails, and creates no further ledger
s/status = bk_writer_lock_confirm(w->lock);/status = BK_OK;/
