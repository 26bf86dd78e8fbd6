# bk-bookied/bk-gate/rules/chains.c
# A new name cannot point to another's chain.
# test: t/system/bk-gate/rules.bats
# case: a log is created only empty, and with a name of the machine
# expect: expected EACCESS for 'commit
/^check_creation(/,/^}/s/bk_digits_parse(naming->data) != chain_id/false/
