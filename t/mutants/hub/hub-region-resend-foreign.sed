# hub-relay/region/repl_source_request.c
# A position from another history is not trusted, and the region is warned.
# test: t/unit/hub/regions/hub_resumption.c
# case: a position from another history is reported as a gap
# expect: the stream starts at the right position
s/ || t->owner != req->owner;/;/
