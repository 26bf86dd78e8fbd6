# bk-bookied/store/store_change.c
# A refusal depends on the sync of the key or the deletion that caused it.
# test: t/unit/bookie/store/store.c
# case: each change returns the journal position to wait for
# expect: EUA waits until the key is durable
/^authorize_ledger(/,/^}/s/\*position = store_required_position(s, l);//
