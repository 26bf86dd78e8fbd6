# hub-relay/shard/upkeep/checkpoint.c
# A snapshot includes what the other regions have confirmed.
# test: t/unit/hub/regions/hub_feed.c
# case: a backlog has its true count and age, also in a new hub
# expect: the count is unchanged
s/s->observer->save(s->observer_arg) == -1/false/
