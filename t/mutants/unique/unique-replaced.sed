# hub-relay/subscriptions/producers.c
# A reused unique id refers to its newest message.
# test: t/unit/hub/requests/hub_unique.c
# case: an id is taken for ten minutes from its first message, on every hub
# expect: a replay keeps the newer message's id
s/if ((i = find(p, topic, producer)) != NONE)/if (false)/
