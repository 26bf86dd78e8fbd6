# lib/client/name/retention/named_log_admin.c
# A log is deleted as empty only if it has gained no ledger.
# test: t/unit/client/log/deletion_rules.c
# case: a log that has gained a ledger is not deleted as unchanged
# expect: its ledgers exist
s/next->count == c->position ? mark/true ? mark/
