# bk-bookied/bk-gate/rules/access.c
# A right to read gives no right to write.
# test: t/system/bk-gate/rules.bats
# case: a right to read gives no right to write
# expect: expected EACCESS for 'ephemeral
/^rules_need_log(/,/^}/s/right == BK_MAY_READ ||/true ||/
