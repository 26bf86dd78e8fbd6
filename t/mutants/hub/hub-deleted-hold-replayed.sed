# hub-relay/shard/recovery/replay.c
# A replayed deletion also holds back the topic's number.
# test: t/unit/hub/requests/hub_pairs.c
# case: the number of a deleted topic is not reused at once
# expect: the next topic gets another number after a replay
/topics_hold(/d
