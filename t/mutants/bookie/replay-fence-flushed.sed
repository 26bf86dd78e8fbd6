# bk-bookied/store/store_replay.c
# A replayed fence is flushed with the ledger's state.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a crash
# expect: after a flush: the fence holds
/^replay_fence(/,/^}/s/store_save_state(s, l);//
