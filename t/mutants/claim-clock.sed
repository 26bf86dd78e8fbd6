# hub-relay/ownership/store_clock.c hubs
# A hub takes account of a jump of the store's clock that its claim of a shard reveals.
# expect: arrives early
# seed: 139
s/!agrees_with(c, before)/false/
