# hub-relay/shard/subscribers/subscribe.c
# Only creating or consuming changes whether a subscription is sealed.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: wrong mark of encryption
s/q->sub == NULL || !q->quiet,/true,/
