# hub-relay/region/repl_source_request.c
# A former owner in another region does not displace the stream of its successor.
# test: t/unit/hub/regions/hub_feed.c
# case: a remote region receives the topics that it wants
# expect: an owner with an older epoch is refused
s/if (f->epoch > epoch)/if (false)/
