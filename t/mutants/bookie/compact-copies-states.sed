# bk-bookied/jobs/compact.c
# Compaction copies the keys and fences of the logs that it replaces.
# test: t/unit/bookie/store/store_rules.c
# case: a fence survives a compaction of its log with dead entries
# expect: rebuilt indexes have the fence
/^copy_states(/,/^}/s/is_replaced(c, state\.log)/false/
