# bk-bookied/cluster/limbo/limbo_search.c disks
# A bookie that starts on empty directories without a cookie does not assume that it is new.
# expect: denies the lost entry
# seed: 5
s/if (is_at_risk(s, v))/if (s->had_generation \&\& is_at_risk(s, v))/
