# hub-relay/shard/shard.c hubs
# Freeing space keeps the ledgers of delayed messages that are still waiting.
# expect: delayed message
# seed: 10
/reclaim_keep_delays/d
