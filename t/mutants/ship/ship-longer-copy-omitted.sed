# bk-add/bk-ship/source/group.c
# A compressed file that is longer than a known generation is not a copy of it.
# test: t/system/bk-add/files/ship-moved-files.bats
# case: a follower stores an archive that has only the time and the start of a known one
# expect: log_has
s/content_size(copy) == g->p.seen.end/content_size(copy) >= g->p.seen.end/
