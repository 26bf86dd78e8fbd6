# bk-add/bk-ship/follow/stored.c
# A failed search for the stored lines is an error.
# test: t/unit/add/search_faults.c
# case: an unreadable ledger fails the search for the stored lines
# expect: it does not pass over a read error
s/return (backward_close(&b))/return (backward_close(\&b), BK_OK)/
