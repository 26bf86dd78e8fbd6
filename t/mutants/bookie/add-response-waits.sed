# bk-bookied/server/add.c
# An add is acknowledged only after its sync.
# test: t/unit/bookie/server/bookie_order.c
# case: responses wait for the journal sync that they depend on
# expect: an add is not answered before its sync
/^add_entry(/,/^}/s/status, position,/status, 0,/
