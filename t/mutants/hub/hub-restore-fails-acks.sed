# lib/client/hub/receive/hub_restore.c
# An acknowledgement from before a restore is not sent to the restored hub.
# test: t/unit/client/hub/hub_restored.c
# case: a request that names messages fails after a restore
# expect: an acknowledgement is not repeated
s/r->consumed != 0/false/
