# hub-relay/region/repl_source_request.c
# Replication stops if the other region has read entries that a restore has undone.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a region that has read from an unknown owner is refused
# expect: FOLLOW gets the right response
s/!has_same_history(rp, req))/false)/
