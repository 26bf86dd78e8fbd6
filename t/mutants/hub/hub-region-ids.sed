# hub-relay/region/repl_source_request.c
# Replication stops if the other region has message ids that this region has not issued.
# test: t/unit/hub/regions/hub_feed.c
# case: a region that has messages unknown to the source is refused
# expect: an INTEREST with an unknown message id is refused
s/!has_messages_up_to(f->rp, &item)/false/
