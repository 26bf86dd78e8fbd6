# bk-bookied/store/store_change.c
# A fence is flushed with the ledger's state.
# test: t/unit/bookie/store/store.c
# case: all ledger state is intact after a restart
# expect: after a restart: a fence holds
/^set_fence(/,/^}/s/store_save_state(s, l);//
