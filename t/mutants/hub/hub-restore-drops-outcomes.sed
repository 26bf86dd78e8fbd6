# lib/client/hub/receive/hub_restore.c
# A restore discards the outcomes that the client has collected.
# test: t/unit/client/hub/hub_restored.c
# case: a restore discards the outcomes that have not been sent yet
# expect: no outcome remains
s/h->consumer.reporting->route == r/false/
