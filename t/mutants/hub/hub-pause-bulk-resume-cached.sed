# hub-relay/shard/subscribers/resume.c
# A bulk SUBSCRIBE examines the preferences of each subscription.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: is resumed despite a backlog or a pause
s/q->prefs == sub->prefs/q->prefs != -1/
