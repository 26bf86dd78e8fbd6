# bk-add/bk-ship/files/resume.c
# A failed search in the log of a file's former path is an error.
# test: t/unit/add/search_faults.c
# case: an unreadable ledger fails the search for a moved file's position
# expect: it does not pass over a read error
/^seek_inherited(/,/^}/s/resume_search_log(&search)) != BK_OK/resume_search_log(\&search)) == BK_ENOMEM/
