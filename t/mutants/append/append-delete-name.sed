# bk-bookied/bk-gate/rules/chains.c
# The deletion of a log removes only its own name.
# test: t/system/bk-gate/rules.bats
# case: the deletion of an empty log removes no other name
# expect: expected EACCESS for 'commit
/^check_deletion(/,/^}/s/strcmp(unnaming->path, path) != 0/false/
