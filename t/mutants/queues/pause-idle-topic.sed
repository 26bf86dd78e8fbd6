# hub-relay/shard/topics/match.c
# An idle topic is not removed if its pattern would forget its pause.
# test: t/unit/hub/delivery/hub_order.c
# case: a topic that only a pattern keeps does not lose its own pause
# expect: an idle topic stays paused
s/!is_recreated(s, topic, &subs\[i\]))/(false \&\& !is_recreated(s, topic, \&subs[i])))/
