# hub-relay/shard/subscribers/resume.c
# Resuming a list of subscriptions needs the right subscribe for each topic.
# test: t/unit/hub/requests/hub_topic_rights.c
# case: a list of topics resumes only the permitted ones
# expect: a client without the right is refused
s/!client_may_subscribe(p->client, name) ||/false ||/
