# hub-relay/region/repl_source.c
# A region's stream does not pass over an entry that it cannot read.
# test: t/unit/hub/regions/hub_two_regions.c
# case: a stream does not pass over an entry that cannot be read
# expect: the message arrives after an outage
s/else if (status == BK_ENOENTRY || f->in_gap)$/else/
