# bk-bookied/store/store_replay.c
# Replay keeps a deleted ledger fenced.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a crash
# expect: after a replay: a deleted ledger is fenced
/^replay_remove(/,/^}/s/remember ?/false ?/
