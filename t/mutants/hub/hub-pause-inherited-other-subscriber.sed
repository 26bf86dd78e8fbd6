# hub-relay/shard/topics/pause_prefs.c
# A new topic's subscription inherits no pause from another subscriber.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong pause
s/p->subscriber != subscriber || //
