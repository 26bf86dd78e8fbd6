# bk-bookied/store/store_replay.c
# Replay restores a fence.
# test: t/unit/bookie/store/store_manifest.c
# case: a lost ledger fenced during limbo stays in limbo after a crash
# expect: the ledger is still in limbo
/^replay_fence(/,/^}/s/l->fenced = 1;//
