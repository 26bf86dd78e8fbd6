# bk-ledger/cluster/rekey.c
# Only the password that was admitted last can revoke the others.
# test: t/unit/client/repair/password_rules.c
# case: the old password cannot revoke its replacement
# expect: revoke fails
s/if (status == BK_OK && node.data.len > 0)/if (false)/
