# bk-bookied/bk-gate/rules/growth.c
# A key adds no more than its daily limit.
# test: t/system/bk-gate/growth.bats
# case: a key cannot add more than its limit, over any number of sessions
# expect: expected ESTORE
s/g->used + bytes <= g->limit/true/
