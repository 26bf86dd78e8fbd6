# hub-relay/shard/subscribers/limit.c
# A pattern's new limit keeps each subscription's pause.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong mark of encryption
s/prefs.has_per_topic = true;/prefs = q->m.prefs;/
