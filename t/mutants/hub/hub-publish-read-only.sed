# hub-relay/shard/subscribers/unsubscribe.c
# A read-only shard does not confirm a close whose position it cannot store.
# test: t/unit/hub/log/hub_full.c
# case: a read-only shard delivers its backlog and refuses writes
# expect: a close fails while the position is not stored
s/if (s->is_read_only && q.sub != NULL && (q.sub->flags & SUB_DIRTY) != 0)/if (false)/
