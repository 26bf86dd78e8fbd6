# bk-bookied/bk-gate/rules/properties.c
# An open ledger has no summary.
# test: t/system/bk-gate/rules.bats
# case: forged times of an open ledger do not survive a recovery by the server
# expect: the log shows
s/{BK_TIMES_KEY, SET_BY_GATE}/{BK_TIMES_KEY, ALWAYS}/
