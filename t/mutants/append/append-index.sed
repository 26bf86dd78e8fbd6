# bk-bookied/bk-gate/rules/access.c
# A peer cannot change the metadata of an index.
# test: t/system/bk-gate/rules.bats
# case: an index belongs to the servers
# expect: expected EACCESS for 'set
/^rules_need_ledger(/,/^}/s/bk_ledger_has_chain(m)/true/
