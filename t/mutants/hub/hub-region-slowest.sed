# hub-relay/region/repl_retention.c
# The log is kept for the slowest of several regions.
# test: t/unit/hub/regions/hub_two_regions.c
# case: each region has its own stream, and the slower one counts
# expect: the log is kept for the slower region
s/if (pos_compare(f->confirmed, floor) < 0 &&/if (/
