# hub-relay/shard/upkeep/due.c
# A delayed message that cannot be read is not given up.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong last id
s/else if (status == LOG_LOST)/else if (true)/
