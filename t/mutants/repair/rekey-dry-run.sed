# bk-ledger/cluster/rekey.c
# A dry run of revoke changes nothing.
# test: t/unit/client/repair/password_rules.c
# case: a dry run revokes no password
# expect: no ACL changes
s/ && !r->dry_run//
