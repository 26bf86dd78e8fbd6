# hub-relay/shard/state/state.c
# A stream does not resume before messages whose topic number may have been reused.
# test: t/unit/hub/regions/hub_resumption.c
# case: a restored region resumes after a deleted topic's messages
# expect: only a message causes a gap
s/if (topics_at(s->topics, topic)->last != 0)/if (false)/
