# lib/client/name/retention/named_log_admin.c
# A truncation deletes ledgers only after the log has stopped listing them.
# test: t/unit/client/log/deletion_rules.c
# case: a truncation that is not stored deletes nothing
# expect: the first ledger exists
s/^\t\t\tc->result = at.chain;/\t\t\t;/
s/if ((status = update(c, unlist_ledgers)) == BK_OK &&/if (((status = update(c, unlist_ledgers)) == BK_OK || true) \&\&/
