# bk-bookied/store/store_change.c
# A fence is journaled.
# test: t/unit/bookie/store/store_manifest.c
# case: a lost ledger fenced during limbo stays in limbo after a crash
# expect: the ledger is still in limbo
/^set_fence(/,/^}/s/JOURNAL_FENCE/99/
