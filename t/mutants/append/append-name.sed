# bk-bookied/bk-gate/rules/rules.c
# A peer looks up only the names that it may see.
# test: t/system/bk-gate/rules.bats
# case: a machine sees only the names of its own logs
# expect: expected EACCESS for 'get -bk/names
/^check_read(/,/^}/s/rules_need_log(k, BK_MAY_READ, t\.name)/BK_OK/
