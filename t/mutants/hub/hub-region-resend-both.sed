# hub-relay/region/repl_source_request.c
# After both regions are restored, the older one gets what the newer one has.
# test: t/unit/hub/regions/hub_resumption.c
# case: of two restored regions, the older one resumes at its position
# expect: the stream starts at the right position
s/(\*gap ? region->confirmed : from)/(region->confirmed)/
