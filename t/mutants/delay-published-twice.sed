# hub-relay/shard/recovery/replay.c hubs
# A replay remembers that a delayed message has been published.
# expect: is stored twice
# seed: 6
/delays_end(&s->delays/d
