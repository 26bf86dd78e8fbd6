# lib/client/hub/receive/hub_restore.c
# The cancellation of a delayed message from before a restore is not sent to the restored hub.
# test: t/unit/client/hub/hub_restored.c
# case: a request that names messages fails after a restore
# expect: CANCEL is not repeated
s/r->type == BK_HUB_REQ_CANCEL/false/
