# bk-add/bk-ship/follow/follow_read.c
# A reader leaves a generation only once its lines are acknowledged.
# test: t/unit/add/histories.c
# case: a run accounts for each line of a file that is renamed
# expect: r != NULL && r->g->busy
s/if (!follow_is_drained(f))/if (false)/
