# hub-relay/ownership/store_clock.c hubs
# A hub ignores a jump of the store's clock that its claim of a shard reveals.
# expect: arrives early
# seed: 3
s/llabs(claim_clock_offset(c) - before->offset_ms) > TOLERANCE_MS/false/
