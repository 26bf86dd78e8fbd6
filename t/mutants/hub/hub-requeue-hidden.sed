# hub-relay/shard/topics/publish.c
# The other subscriptions skip a requeued job.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong position
s/hide_from_others(s, r, recipient);/(void)hide_from_others;/
