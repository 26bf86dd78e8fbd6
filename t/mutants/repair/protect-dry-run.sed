# bk-ledger/cluster/protect.c
# A dry run of protect changes nothing.
# test: t/unit/client/repair/password_rules.c
# case: a dry run protects nothing
# expect: no ACL changes
s/code != EX_OK || dry_run/code != EX_OK/
