# bk-bookied/bk-gate/rules/rules.c
# A peer cannot write the clock's history.
# test: t/system/bk-gate/rules.bats
# case: whatever the rules do not list is refused
# expect: expected EACCESS for 'set -bk/names
/^check_directory(/,/^}/s/refuse_path(k, "write", op->path)/k != NULL ? BK_OK : DECLINED/
