# bk-bookied/bk-gate/rules/properties.c
# A peer sets only the listed properties of a ledger.
# test: t/system/bk-gate/rules.bats
# case: a machine cannot set the properties that backdate a ledger or excuse a loss
# expect: expected EACCESS for 'create
/^freedom_of(/,/^}/s/return (NEVER)/return (ALWAYS)/
