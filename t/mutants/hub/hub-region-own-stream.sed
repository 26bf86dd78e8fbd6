# hub-relay/region/repl_source_request.c
# A region can confirm only the stream of its own connection.
# test: t/unit/hub/regions/hub_two_regions.c
# case: each region has its own stream, and the slower one counts
# expect: the stream to ams begins
s/f->client == c && //
