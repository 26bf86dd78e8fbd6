# hub-relay/subscriptions/pattern.c
# A stored pattern selects only the topics that its client may read.
# test: t/unit/hub/requests/hub_topic_rights.c
# case: a pattern covers only the permitted topics
# expect: the other topic is not listed
s/(p->grant\[0\] == '\\0' || bk_name_matches(p->grant, name))/true/
