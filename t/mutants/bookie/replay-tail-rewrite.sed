# bk-bookied/journal/replay.c
# Replay rewrites the last batch, whose earlier sync may have failed.
# test: t/unit/bookie/store/sync_order.c
# case: the journal is kept and synced if the sync of *.log.new fails
# expect: the replay rewrites the last batch and syncs it
/^rewrite_tail(/,/^}/s/disk_write(s->fd, copy, len, r->tail_offset) == -1/false/
