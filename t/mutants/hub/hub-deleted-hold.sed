# hub-relay/shard/topics/delete.c
# A deleted topic's number is not reused at once.
# test: t/unit/hub/requests/hub_pairs.c
# case: the number of a deleted topic is not reused at once
# expect: the next topic gets another number
/topics_hold(/d
