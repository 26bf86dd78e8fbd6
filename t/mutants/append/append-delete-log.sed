# bk-bookied/bk-gate/rules/chains.c
# A peer deletes a log only after its entries have expired.
# test: t/system/bk-gate/rules.bats
# case: a log can be deleted only when its entries have expired
# expect: expected exit code 77
/^check_empty(/,/^}/s/m\.last_entry >= 0/false/
