# hub-relay/ownership/fitness.c hubs
# A hub that reaches no bookie gives up its shards, even if no write has stalled.
# expect: owns shards without bookies
# seed: 209
s/bookie_probe_has_quorum(o->bookies)/true/
s/seconds = bookie_probe_outage(o->bookies)/seconds = 0/
