# bk-bookied/bk-gate/rules/rules.c
# A peer cannot read the metadata of another's ledger.
# test: t/system/bk-gate/rules.bats
# case: a machine cannot read another's chain or ledger
# expect: expected EACCESS for 'get 
/^check_read(/,/^}/s/need_ledger(k, BK_MAY_READ, t\.id)/BK_OK/
