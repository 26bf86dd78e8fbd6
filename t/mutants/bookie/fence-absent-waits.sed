# bk-bookied/server/read.c
# A fencing read reports an entry as absent only after the fence is synced.
# test: t/unit/bookie/server/bookie_order.c
# case: responses wait for the journal sync that they depend on
# expect: ENOENTRY of a fencing read waits for the fence
/^read_done(/,/^}/s/respond(c, &resp, position)/respond(c, \&resp, 0)/
