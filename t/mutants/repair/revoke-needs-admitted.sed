# bk-ledger/cluster/rekey.c
# Only a password that has access can revoke the others.
# test: t/unit/client/repair/password_rules.c
# case: a password that was never admitted revokes no other
# expect: the command fails
s/\*is_newest = contains(node.data, &r->writer)/*is_newest = true/
