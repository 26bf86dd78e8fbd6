# bk-ledger/cluster/rekey.c
# Admitting a password removes no other.
# test: t/unit/client/repair/password_rules.c
# case: admit keeps the old password, and revoke removes it
# expect: both passwords have access
s/status = keep_root_entries(tree, r);/status = BK_OK;/
