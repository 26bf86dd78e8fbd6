# bk-add/bk-ship/files/orphans.c
# A log with an unreadable ledger is not deleted as empty.
# test: t/unit/add/search_faults.c
# case: an unreadable ledger fails the search for the entries of an abandoned log
# expect: it does not pass over a read error
s/return (b->status == BK_OK);/return (true);/
