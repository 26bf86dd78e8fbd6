# bk-bookied/bk-gate/rules/growth.c
# A small close is never refused.
# test: t/system/bk-gate/growth.bats
# case: closing ledgers is no way around the limit, but a plain close always works
# expect: expected OK
s/change->bytes <= PLAIN_CLOSE/false/
