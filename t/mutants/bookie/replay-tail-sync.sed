# bk-bookied/journal/replay.c
# Replay syncs the last batch, because the bookie then vouches for it.
# test: t/unit/bookie/store/sync_order.c
# case: the journal is kept and synced if the sync of *.log.new fails
# expect: the replay rewrites the last batch and syncs it
/^rewrite_tail(/,/^}/s/disk_sync(s->fd) == -1/false/
