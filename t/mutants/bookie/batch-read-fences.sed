# bk-bookied/server/batchread.c
# A batch read with the fence flag fences the ledger.
# test: t/unit/bookie/server/bookie_waits.c
# case: a fencing batch read of a stored entry waits for the journal sync
# expect: nothing is sent before the sync
/^batch_read(/,/^}/s/fence_if_requested(c, req, &position)/position = 0/
