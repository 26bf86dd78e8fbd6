# hub-relay/region/repl_source_request.c
# A region's stream does not replace that of another region.
# test: t/unit/hub/regions/hub_two_regions.c
# case: each region has its own stream, and the slower one counts
# expect: the stream to ams begins
s/if (f->region != region)/if (false)/
