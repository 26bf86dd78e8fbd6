# bk-bookied/bk-gate/sessions.c
# A key's growth outlasts its sessions.
# test: t/system/bk-gate/growth.bats
# case: a key cannot add more than its limit, over any number of sessions
# expect: expected ESTORE
s/is_closing || growth_is_refilled(&a->growth)/is_closing || true/
