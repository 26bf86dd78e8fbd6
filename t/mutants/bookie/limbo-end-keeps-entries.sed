# bk-bookied/store/store_change.c
# The end of limbo removes only a ledger without entries.
# test: t/unit/bookie/store/store_refusals.c
# case: the end of the limbo keeps the entries of a ledger without a key
# expect: the entry is still stored
/^store_limbo_end(/,/^}/s/&& l->last_entry < 0//
