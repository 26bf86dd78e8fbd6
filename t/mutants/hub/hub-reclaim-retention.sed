# hub-relay/shard/topics/watermark.c
# Messages stay for as long as the topic's retention policy says.
# test: t/unit/hub/log/hub_cleanup.c
# case: messages that expire are freed without traffic
# expect: young messages stay
s/if (!t->has_policy)$/if (true)/
