# bk-bookied/bk-gate/rules/growth.c
# Exempt writes add no more than the reserve.
# test: t/system/bk-gate/growth.bats
# case: replacing bookies is no way around the limit
# expect: expected ESTORE
s/g->overdrawn + bytes <= reserve_of(g)/true/
