# bk-bookied/store/store_replay.c
# Replay restores a master key.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a crash
# expect: after a replay: a discarded ledger is fenced
/^replay_key(/,/^}/s/if (l->key != 0)/if (true)/
