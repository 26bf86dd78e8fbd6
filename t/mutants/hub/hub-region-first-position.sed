# hub-relay/region/repl_receiver.c
# A crash after the first contact does not make a restored region request the whole log.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: the first contact is recorded with its position
# expect: the next owner requests that position
/f->region->from = f->received;/d
