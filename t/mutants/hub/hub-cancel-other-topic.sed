# hub-relay/delays/table.c
# A cancellation or deletion ends only the delayed messages of its own topic.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: has the wrong last id
s/if (t->items\[i\].topic == topic)/if (true)/
