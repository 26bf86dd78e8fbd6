# hub-relay/shard/subscribers/subscribe_apply.c
# A new subscription is written to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: the acknowledgements before a flush survive a crash
# expect: another hub takes over
/counters.subscribed++/,/^\t}/{/(void)shard_put(q->s, &r);/d}
