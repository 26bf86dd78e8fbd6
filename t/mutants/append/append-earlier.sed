# bk-bookied/bk-gate/rules/properties.c
# The gate computes the summary of earlier ledgers.
# test: t/system/bk-gate/rules.bats
# case: the gate replaces the summary of earlier ledgers
# expect: the forged summary
s/{BK_EARLIER_KEY, SET_BY_GATE}/{BK_EARLIER_KEY, ALWAYS}/
/^rules_describe_earlier(/,/^}/s/bk_earlier_set(&w->next, at, &previous);//
