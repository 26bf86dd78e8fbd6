# bk-bookied/bk-gate/rules/rules.c
# Only an administrator has access to the list of keys.
# test: t/system/bk-gate/rules.bats
# case: the rights to read or change all logs do not cover the list of keys
# expect: expected EACCESS for 'get -bk/adm
/^is_list_of_keys(/,/^}/s/strlen(list)) == 0/strlen(list)) == 0 \&\& false/
