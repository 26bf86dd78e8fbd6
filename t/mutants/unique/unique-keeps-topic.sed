# hub-relay/shard/upkeep/unused.c
# A topic is not removed while one of its unique ids is taken.
# test: t/unit/hub/requests/hub_unique.c
# case: snapshots do not remove a topic whose ids are taken
# expect: the id is still taken
s/return (!producers_any_unique(/return (true || !producers_any_unique(/
