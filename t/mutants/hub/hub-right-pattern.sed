# hub-relay/shard/subscribers/match_query.c
# A pattern covers only the topics to which its client may subscribe.
# test: t/unit/hub/requests/hub_topic_rights.c
# case: a pattern covers only the permitted topics
# expect: the other topic is not listed
s/grant = bk_text_bytes(text);/grant = bk_text_bytes("");/
