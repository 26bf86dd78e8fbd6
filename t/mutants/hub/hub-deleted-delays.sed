# hub-relay/shard/topics/delete.c
# A deletion cancels the topic's delayed messages.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: the repaired shard cannot be opened
/delays_forget_topic(/d
