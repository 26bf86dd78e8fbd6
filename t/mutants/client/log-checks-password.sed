# lib/client/name/writer/named_log_writer.c
# A writer with a wrong password does not continue a log.
# test: t/unit/client/log/lock_rules.c
# case: a writer with a wrong password does not continue a log
# expect: the writer is refused
s/status = bk_ledger_keys_derive(m, &p->password, &keys);/status = BK_OK;/
