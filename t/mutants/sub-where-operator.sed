# hub-sub/conf/where.c
# hub-sub stores no filter with the operator of another tool.
# test: t/system/hub-sub/filter-operators.bats
# case: --where refuses the operators of other tools, and keeps the stored filter
# expect: expected exit code 64
s/wrong == NULL || is_bracketed/wrong == NULL || is_bracketed || *sign != 0/
