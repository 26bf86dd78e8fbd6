# hub-relay/shard/subscribers/match_query.c
# A client cannot pause a pattern that exceeds its rights.
# test: t/unit/hub/requests/hub_topic_rights.c
# case: a client changes another's pattern only within its own rights
# expect: the client cannot pause it
s/contains(q, p) && !may_remove(q, p)/false/
