# bk-bookied/server/lac.c
# An explicit LAC is acknowledged only after its sync.
# test: t/unit/bookie/server/bookie_waits.c
# case: an explicit LAC waits for the journal sync
# expect: nothing is sent before the sync
/^write_lac(/,/^}/s/status, position)/status, 0)/
