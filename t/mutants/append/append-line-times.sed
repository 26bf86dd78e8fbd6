# bk-bookied/bk-gate/rules/properties.c
# The source of a ledger's times is fixed.
# test: t/system/bk-gate/rules.bats
# case: a machine cannot set the properties that backdate a ledger or excuse a loss
# expect: expected EACCESS for 'set
/^rules_take_properties(/,/^}/s/!is_new(w) &&/false \&\&/
