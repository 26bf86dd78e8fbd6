# bk-bookied/store/store_limbo.c
# A ledger's limbo counts as durable only after its sync.
# test: t/unit/bookie/store/store_rules.c
# case: each result waits for the sync of the change that it reveals
# expect: limbo is not durable at once
/^store_set_limbo(/,/^}/s/l->changed = (uint32_t)s->last_position;/;/
