# hub-relay/region/repl_source_request.c
# A region that was saved before the first remote message gets all messages again.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a region restored to the start of the log gets all of it
# expect: the stream starts at the right position
s/from.ledger != 0 || is_restored_peer/from.ledger != 0/
