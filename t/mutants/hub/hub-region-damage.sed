# hub-relay/region/repl_source.c
# A region's stream does not pass over a damaged entry.
# test: t/unit/hub/regions/hub_two_regions.c
# case: a stream does not pass over an entry that cannot be read
# expect: the message arrives after a repair
s/^\t\treport_damage(f);/\t\tf->at = entry->pos;/
