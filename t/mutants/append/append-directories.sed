# bk-bookied/bk-gate/rules/rules.c
# A peer cannot list chains or ledgers.
# test: t/system/bk-gate/rules.bats
# case: a machine can list neither chains nor ledgers
# expect: expected EACCESS for 'list
/^check_read(/,/^}/s/kind == BK_META_CALL_EXISTS/kind != BK_META_CALL_GET/
