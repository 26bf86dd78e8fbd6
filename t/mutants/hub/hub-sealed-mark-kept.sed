# hub-relay/shard/subscribers/subscribe_apply.c
# Opening an existing subscription does not change whether it is sealed.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: wrong mark of encryption
s/prefs, q->sub == NULL,/prefs, true,/
