# bk-add/writer/append/backward.c
# A search does not take an unreadable ledger for a deleted one.
# test: t/unit/add/search_faults.c
# case: an unreadable ledger fails the search for the journal's cursor
# expect: it does not pass over a read error
s/status != BK_ENOLEDGER || b->deleted/b->deleted/
