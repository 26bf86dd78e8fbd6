# bk-bookied/bk-gate/rules/rules.c
# A read that no rule lists is refused.
# test: t/system/bk-gate/rules.bats
# case: whatever the rules do not list is refused
# expect: expected EACCESS for 'get -bk/gen
/^check_read(/,/^}/s/refuse_path(k, "read", path)/BK_OK/
