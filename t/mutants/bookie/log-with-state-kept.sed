# bk-bookied/jobs/usage.c
# An entry log that holds only a fence or a key is kept.
# test: t/unit/bookie/store/store_rules.c
# case: a fence survives a compaction of its log without dead entries
# expect: rebuilt indexes have the fence
/^count_states(/,/^}/s/log->is_pinned = true;//
