# bk-bookied/bk-gate/rules/growth.c
# Only a small close is never refused.
# test: t/system/bk-gate/growth.bats
# case: closing ledgers is no way around the limit, but a plain close always works
# expect: expected ESTORE
s/change->bytes <= PLAIN_CLOSE/true/
