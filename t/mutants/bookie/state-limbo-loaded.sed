# bk-bookied/store/store_state.c
# A start restores the flushed limbo flags.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a stop
# expect: after a flush: a discarded entry is not denied
/^store_load_state(/,/^}/s/l->limbo = state->limbo;//
