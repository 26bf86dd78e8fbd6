# hub-relay/shard/topics/match.c
# A new topic gets the strictest limit of the subscriber's patterns.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong limit
s/> strictness(s, found->prefs)/< strictness(s, found->prefs)/
