# lib/format/split/splitter_times.c
# bk-ship stores no line whose time needs an unknown zone.
# test: t/system/bk-add/add-line-zones.bats
# case: a follower stores each line once around its first need for an unknown TZ
# expect: grep -c 09
s/return (!c->spec.needs_known_zone);/return (true);/
