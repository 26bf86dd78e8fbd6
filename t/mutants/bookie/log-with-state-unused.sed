# bk-bookied/jobs/usage.h
# An entry log without live entries is still used if it holds a fence or a key.
# test: t/unit/bookie/store/store_rules.c
# case: a fence survives a compaction of its log without dead entries
# expect: rebuilt indexes have the fence
s/ && !l->is_pinned//
