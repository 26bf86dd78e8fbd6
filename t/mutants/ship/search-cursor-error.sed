# bk-add/bk-journal/cursor.c
# A failed search for the journal's cursor is an error.
# test: t/unit/add/search_faults.c
# case: an unreadable ledger fails the search for the journal's cursor
# expect: it does not pass over a read error
s/? BK_OK : b.status/? BK_OK : BK_OK/
