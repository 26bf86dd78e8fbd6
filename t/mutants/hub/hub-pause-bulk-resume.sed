# hub-relay/shard/subscribers/resume.c
# A bulk SUBSCRIBE does not resume a paused subscription.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: is resumed despite a backlog or a pause
s/stored.pause_ms == 0 /true /
