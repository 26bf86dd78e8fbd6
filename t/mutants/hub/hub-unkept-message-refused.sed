# hub-relay/shard/topics/refusal.c
# A message that nobody would get is refused.
# test: t/unit/hub/requests/hub_batch.c
# case: a refusal of a resent batch lists the messages that are stored
# expect: only the new message is refused
s/BK_PUB_MUST_KEEP) != 0/BK_PUB_MUST_KEEP) > 1/
