# hub-relay/ownership/peers.c
# A running hub takes back the shards of a hub whose feature level is too low.
# test: t/system/hub-relay/old-releases.bats
# case: a running hub reports an old hub, and takes its shard back
# expect: has_taken
s/if (hub_is_old(&p->info))/if (false)/
