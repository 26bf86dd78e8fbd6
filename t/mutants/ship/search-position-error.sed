# bk-add/bk-ship/files/resume_ledgers.c
# A failed search for a file's position is an error.
# test: t/unit/add/search_faults.c
# case: an unreadable ledger fails the search for a file's position
# expect: it does not pass over a read error
/^resume_search_log(/,/^}/s/if (status == BK_ENONAME)/if (true)/
