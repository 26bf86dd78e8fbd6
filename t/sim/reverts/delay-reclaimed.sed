# hub-relay/shard/shard.c hubs
# Freeing space deletes the ledgers of waiting messages.
# expect: delayed message
/reclaim_keep_delays/d
