# bk-bookied/bk-gate/rules/chains.c
# A new log is empty.
# test: t/system/bk-gate/rules.bats
# case: a log is created only empty, and with a name of the machine
# expect: expected EACCESS for 'commit
/^check_creation(/,/^}/s/c\.count != 0/false/
