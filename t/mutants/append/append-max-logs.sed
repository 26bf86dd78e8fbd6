# bk-bookied/bk-gate/rules/chains.c
# A key has a limited number of logs.
# test: t/system/bk-gate/rules.bats
# case: a key has a limited number of logs
# expect: expected EACCESS for 'commit
/^check_number_of_logs(/,/^}/s/|| n < limit/|| n <= limit/
