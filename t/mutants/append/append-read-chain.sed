# bk-bookied/bk-gate/rules/rules.c
# A peer cannot read the chain of another's log.
# test: t/system/bk-gate/rules.bats
# case: a machine cannot read another's chain or ledger
# expect: expected EACCESS for 'get -bk/chains
/^check_read(/,/^}/s/rules_need_chain(k, BK_MAY_READ, t\.id)/BK_OK/
