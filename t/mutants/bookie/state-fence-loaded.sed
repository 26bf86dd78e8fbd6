# bk-bookied/store/store_state.c
# A start restores the flushed fences.
# test: t/unit/bookie/store/store.c
# case: all ledger state is intact after a restart
# expect: after a restart: a fence holds
/^store_load_state(/,/^}/s/l->fenced = state->fenced;//
