# hub-relay/region/repl_source_request.c
# Replication stops if the other region asks for a position beyond the end of the log.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a region that has read beyond the end of the log is refused
# expect: FOLLOW gets the right response
s/pos_compare(f->at, rp->marks->head) > 0/false/
