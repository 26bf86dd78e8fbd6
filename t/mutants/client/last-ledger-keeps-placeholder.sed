# lib/client/name/retention/last_ledger.c
# A placeholder is deleted only if the log certainly does not list it.
# test: t/unit/client/log/deletion_rules.c
# case: the expiry of the last ledger is safe with a lost response
# expect: the log's last ledger exists
s/if ((status = append(l, id)) == BK_EVERSION || /if ((status = append(l, id)) != BK_OK || /
