# bk-ledger/cluster/rekey.c
# A dry run of admit or revoke changes nothing.
# test: t/unit/client/repair/password_rules.c
# case: a dry run admits no password
# expect: no ACL changes
s/ && !r->o->dry_run//
