# hub-relay/shard/topics/delay_query.c
# The list of delayed messages has none of another topic.
# test: t/unit/hub/requests/hub_mixed.c
# case: a shard matches its model while all features are mixed
# expect: lists a foreign or ended delayed message
s/ || t->items\[i\].topic != topic//
