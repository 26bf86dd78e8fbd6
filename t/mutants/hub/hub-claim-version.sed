# hub-relay/persistence/claim.c
# A hub changes a shard's node only if it still has the version that the hub knows.
# test: t/unit/hub/ownership/hub_claim.c
# case: a claim applies changes in order until another hub takes the shard
# expect: the first hub is fenced
s/c->version, stat);/BK_ANY_VERSION, stat);/
