# bk-add/bk-ship/history/copies.c
# A failed search for the originals of new archives is an error.
# test: t/unit/add/search_faults.c
# case: an unreadable ledger fails the search for the originals of new archives
# expect: it does not pass over a read error
s/return (status == BK_ENONAME ? BK_OK : status)/return (BK_OK)/
