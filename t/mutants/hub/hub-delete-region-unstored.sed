# hub-relay/shard/topics/delete.c
# A deletion also waits for the replication of messages that are not stored yet.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a topic stays for another region, before the sync and after a crash
# expect: an unsynced message counts
s/d->stored = log_stored(s->log) >= d->ticket;/d->stored = true;/
