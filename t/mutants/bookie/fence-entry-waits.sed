# bk-bookied/server/read.c
# A fencing read returns an entry only after the fence is synced.
# test: t/unit/bookie/server/bookie_order.c
# case: responses wait for the journal sync that they depend on
# expect: a later read on the same connection waits too
/^read_done(/,/^}/s/entry, position)/entry, 0)/
