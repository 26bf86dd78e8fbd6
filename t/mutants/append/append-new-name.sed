# bk-bookied/bk-gate/rules/chains.c
# A peer creates only logs to which it may add.
# test: t/system/bk-gate/rules.bats
# case: a log is created only empty, and with a name of the machine
# expect: expected EACCESS for 'commit
/^check_creation(/,/^}/s/rules_need_log(k, BK_MAY_ADD, name\.name)/BK_OK/
