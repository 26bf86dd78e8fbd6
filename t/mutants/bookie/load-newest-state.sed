# bk-bookied/store/store_load.c
# A start takes each ledger's state from the newest index file.
# test: t/unit/bookie/store/store_rules.c
# case: fences, keys and limbo survive a stop
# expect: after a flush: the fence holds
/^load_ledgers(/,/^}/s/load_states(st, st->files\[i\]/load_states(st, st->files[st->nfiles - 1 - i]/
