# hub-relay/shard/topics/match.c
# A new topic is paused if any of its patterns is.
# test: t/unit/hub/delivery/hub_order.c
# case: a new topic is paused if any of its patterns is
# expect: the paused pattern prevails
s/pause_inherit(s, topic, p->subscriber) == -1/false/
