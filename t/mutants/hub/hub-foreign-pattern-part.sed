# hub-relay/shard/topics/pause_prefs.c
# A partial pause covers only the topics that its client may read.
# test: t/unit/hub/requests/hub_topic_rights.c
# case: a client changes another's pattern only within its own rights
# expect: the other topic is not paused
s/bk_name_matches(part.grant, text)/true/
