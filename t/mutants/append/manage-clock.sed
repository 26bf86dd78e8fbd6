# bk-bookied/bk-gate/rules/rules.c
# A manager cannot change the history of the store's clock.
# test: t/system/bk-gate/managing.bats
# case: a manager reads the store's clock, but cannot change its history
# expect: expected ENOTEMPTY
s/kind == TARGET_CHAINS && op->data.len == 0/kind != TARGET_UNLISTED/
