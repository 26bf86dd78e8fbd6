# hub-relay/shard/topics/delete.c
# A deletion also waits for the replication of messages that arrive meanwhile.
# test: t/unit/hub/regions/hub_feed.c
# case: deletions in one shard do not wait for each other
# expect: the first deletion waits again, as its topic has grown
s/if (!d->blocking && d->last/if (false \&\& d->last/
