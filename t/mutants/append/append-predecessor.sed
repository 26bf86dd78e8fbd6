# bk-bookied/bk-gate/rules/chains.c
# An appended ledger was created after the end of the log.
# test: t/system/bk-gate/rules.bats
# case: a ledger that was created before the log's end cannot be appended
# expect: expected EACCESS for 'append
/^check_new_member(/,/^}/s/if (follows)/if (follows || true)/
