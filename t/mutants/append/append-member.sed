# bk-bookied/bk-gate/rules/chains.c
# A log lists only ledgers that were created for it.
# test: t/system/bk-gate/rules.bats
# case: a log lists only its own ledgers, each once
# expect: expected EACCESS for 'append
/^check_new_member(/,/^}/s/!belongs/(!belongs \&\& false)/
