# hub-relay/shard/upkeep/unused.c
# The removal of an unused topic is logged.
# test: t/unit/hub/requests/hub_pairs.c
# case: a replay removes an idle topic before its number is reused
# expect: the log is replayed
/(void)shard_put(s,/,+1d
