# hub-relay/shard/topics/delete.c
# A deletion also ends the attachments of idle subscribers.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: an idle group counts its subscriptions
s/(void)deliver_find(.*;/(void)0;/
