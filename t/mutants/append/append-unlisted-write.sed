# bk-bookied/bk-gate/rules/rules.c
# A write that no rule lists is refused.
# test: t/system/bk-gate/rules.bats
# case: whatever the rules do not list is refused
# expect: expected EACCESS for 'create -bk/rest
/^check_write(/,/^}/s/refuse_path(k, "write", op->path)/BK_OK/
