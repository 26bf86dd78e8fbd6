# hub-relay/shard/state/delay_log.c
# A delayed message takes its unique id.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: is stored again
/^add(/,/^}/s/r->producer == 0/true/
