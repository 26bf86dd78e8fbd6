# bk-add/bk-ship/history/search.c
# A failed search for the imported archives is an error.
# test: t/unit/add/search_faults.c
# case: an unreadable ledger fails the search for the imported archives
# expect: it does not pass over a read error
/^walk_log(/,/^}/s/? BK_OK : b.status/? BK_OK : BK_OK/
