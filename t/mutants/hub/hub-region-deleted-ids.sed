# hub-relay/shard/state/state.c
# A removed topic's remote ids do not pass to the next topic with its number.
# test: t/unit/hub/regions/hub_two_regions.c
# case: a deleted topic leaves no id of a remote region behind
# expect: the id is forgotten
/observer->topic_removed(/d
