# bk-bookied/store/store_read.c
# A read that finds damage puts the ledger in limbo.
# test: t/unit/bookie/store/store_rules.c
# case: a damaged entry is neither denied, replaced nor compacted away
# expect: the read puts the ledger in limbo
/^lookup_status(/,/^}/s/lookup->is_damaged && !l->limbo/false/
