# hub-relay/subscriptions/producers.c
# A repeat never gets a delay id for a message id, or the reverse.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: is stored again
s/number) \& UNIQUE_DELAYED) != 0/number) \& 0) != 0/
