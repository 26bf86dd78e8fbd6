# hub-relay/subscriptions/producers.c
# A snapshot includes the unique ids.
# test: t/unit/hub/requests/hub_unique.c
# case: an id is taken for ten minutes from its first message, on every hub
# expect: a new hub knows the id
s/r : table_each(p->unique, fn, arg)/r : 0/
