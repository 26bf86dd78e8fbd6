# bk-bookied/server/batchread.c
# A fencing batch read responds only after the fence is synced.
# test: t/unit/bookie/server/bookie_waits.c
# case: a fencing batch read of a stored entry waits for the journal sync
# expect: nothing is sent before the sync
/^batchread_respond(/,/^}/s/&resp, b->position/\&resp, 0/
