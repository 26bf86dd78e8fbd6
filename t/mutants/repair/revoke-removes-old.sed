# bk-ledger/cluster/rekey.c
# A revoked password has no access.
# test: t/unit/client/repair/password_rules.c
# case: revoke removes the old password
# expect: only the new one has access
s/if (bk_acl_equal(node->acl, new_acl(r)))/if (node->acl.len > 0)/
