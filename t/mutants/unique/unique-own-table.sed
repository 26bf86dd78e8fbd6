# hub-relay/subscriptions/producers.c
# A flood of unique ids evicts no ordinary publisher.
# test: t/unit/hub/requests/hub_unique.c
# case: a flood of ids evicts only ids, and only early evictions count
# expect: the oldest ordinary publisher is remembered
/^producers_record_run/,/^}/s/p = p->unique;//
