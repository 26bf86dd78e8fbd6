# hub-relay/shard/state/state.c
# A removed topic's retention marks do not pass to the next topic with its number.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: the repaired shard cannot be opened
/retention_forget(/d
