# bk-bookied/bk-gate/rules/rules.c
# A list of names has only those that the peer may see.
# test: t/system/bk-gate/rules.bats
# case: a machine sees only the names of its own logs
# expect: the list has other names
/^hide_other_logs(/,/^}/s/rules_may_see(peer, name)/peer != NULL/
