# hub-relay/shard/topics/refusal.c
# A topic whose subscriptions are all sealed refuses unsealed messages.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: does not refuse a message
s/expects = true;/expects = false;/
