# bk-bookied/server/read.c
# A refused fencing read waits for the change that caused the refusal.
# test: t/unit/bookie/server/bookie_waits.c
# case: a fencing read with a wrong key waits for the journal sync
# expect: nothing is sent before the sync
/^read_entry(/,/^}/s/status, position)/status, 0)/
