# bk-bookied/server/ledger_name.c
# A bookie notices that a ledger was closed.
# test: t/system/bk-gate/append-only.bats
# case: a bookie notices that a ledger was closed
# expect: still accepts
/^on_change(/,/^}/s/has_changed = true/has_changed = false/
