# bk-bookied/bk-gate/rules/chains.c
# A peer's lock is ephemeral.
# test: t/system/bk-gate/rules.bats
# case: a lock must be ephemeral, and a page changes only with its record
# expect: expected EACCESS for 'create
/^rules_write_chain_part(/,/^}/s/op->node == BK_NODE_EPHEMERAL/true/
