# bk-add/bk-ship/follow/follow_choose.c
# No new generation is read until a scan is complete.
# test: t/unit/add/file_reader.c
# case: no new generation is read while a scan is incomplete
# expect: an older file may
s/if (!s->settled && (!g->started || g->lost))/if (false)/
