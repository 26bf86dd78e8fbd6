# bk-ledger/cluster/rekey.c
# A revoked password has no access.
# test: t/unit/client/repair/password_rules.c
# case: admit keeps the old password, and revoke removes it
# expect: only the new one has access
s/if (status == BK_OK && !r->o->revokes)/if (status == BK_OK)/
