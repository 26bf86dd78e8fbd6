# hub-relay/persistence/claim.c
# A change of a shard's node that did not arrive is repeated.
# test: t/unit/hub/ownership/hub_claim.c
# case: a change waits for an unreachable metadata store, but a release times out
# expect: the change waits while the store is down
s/if (stat->version == c->version)/if (false)/
