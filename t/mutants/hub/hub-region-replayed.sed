# hub-relay/region/repl_retention.c
# A new owner also keeps the replayed messages for the other regions.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a topic stays for another region, before the sync and after a crash
# expect: a replayed message counts
/^\trp->published = pos;/d
