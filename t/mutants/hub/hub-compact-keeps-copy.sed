# hub-relay/index/reclaim.c
# A copy that the shard's node may list is not deleted.
# test: t/unit/hub/log/hub_needed.c
# case: a copy stays if the shard's node may list it
# expect: no message is lost
s/ && !maybe_listed)/)/
