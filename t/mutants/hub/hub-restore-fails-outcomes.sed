# lib/client/hub/receive/hub_restore.c
# A job's outcome from before a restore is not sent to the restored hub.
# test: t/unit/client/hub/hub_restored.c
# case: a request that names messages fails after a restore
# expect: an outcome is not repeated
s/r->outcomes.len > 0/false/
