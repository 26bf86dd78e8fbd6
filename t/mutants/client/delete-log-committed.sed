# lib/client/name/retention/named_log_admin.c
# The ledgers of a log are deleted only after the log is marked as deleted.
# test: t/unit/client/log/deletion_rules.c
# case: a deletion that is not stored deletes nothing
# expect: the last ledger exists
s/^\t\t\tc->result = at.chain;/\t\t\t;/
