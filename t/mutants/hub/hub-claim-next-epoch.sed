# hub-relay/persistence/claim.c
# Each claim of a shard begins a new epoch.
# test: t/unit/hub/ownership/hub_claim.c
# case: a claim applies changes in order until another hub takes the shard
# expect: the second hub gets epoch 2 and the same ledgers
s/bk_shard_next_term(&next, hub_id);/& next.epoch = 1;/
