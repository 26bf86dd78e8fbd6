# hub-relay/shard/recovery/replay.c
# A replay applies a subscription's new limit or pause.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: wrong pause
s/topics_set_prefs(s->topics, sub, r->body) == -1/false/
