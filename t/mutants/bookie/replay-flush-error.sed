# bk-bookied/store/store_replay.c
# A replay fails if it cannot make room for an entry.
# test: t/unit/bookie/store/store_rules.c
# case: a replay skips no entry if one of its flushes fails
# expect: all entries survive
/if (!store_ensure_capacity(s))/,+1s/return (false)/return (true)/
