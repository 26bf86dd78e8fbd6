# bk-bookied/bk-gate/rules/evidence.c
# The check of a close fences the ledger.
# test: t/system/bk-gate/rules.bats
# case: the check of a close fences the ledger
# expect: expected EFENCED
/^rules_find_end(/,/^}/s/fence ? keys\.key/fence \&\& false ? keys.key/
