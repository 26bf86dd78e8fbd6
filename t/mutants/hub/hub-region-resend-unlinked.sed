# hub-relay/region/repl_source_request.c
# A restored region gets no messages from before its first link.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a restored region gets no old messages at its first contact
# expect: the stream starts at the right position
s/ && req->source.len > 0;/;/
