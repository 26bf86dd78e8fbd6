# hub-relay/shard/subscribers/match_query.c
# A client cannot remove a pattern that exceeds its rights.
# test: t/unit/hub/requests/hub_topic_rights.c
# case: a client changes another's pattern only within its own rights
# expect: the client cannot remove it
s/ && may_remove(q, p))/)/
