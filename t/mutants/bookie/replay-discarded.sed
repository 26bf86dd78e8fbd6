# bk-bookied/store/store_replay.c
# Replay leaves a discarded ledger in limbo.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a crash
# expect: after a replay: a discarded entry is not denied
/^replay_fence(/,/^}/s/if (is_discarded)/if (false)/
