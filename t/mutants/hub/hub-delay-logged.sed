# hub-relay/shard/state/delay_log.c
# A delayed message is written to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: a delayed message survives a crash
# expect: it still waits
/(void)shard_put(s, r);/d
