# hub-relay/shard/recovery/replay.c hubs
# A replay forgets that a delayed message has been published.
# expect: is stored twice
/delays_end(&s->delays/d
