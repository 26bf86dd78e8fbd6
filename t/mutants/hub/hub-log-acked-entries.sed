# hub-relay/persistence/log.c
# The shard's log counts only the entries that the ledger has acknowledged as stored.
# test: t/unit/hub/requests/hub_durable.c
# case: a message is delivered only after its own entry is synced
# expect: the second message is not delivered yet
s/(int64_t)k->entry.pos.entry <= last_entry/true/
