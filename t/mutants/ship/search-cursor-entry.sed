# bk-add/bk-journal/cursor.c
# An unreadable last entry fails the search for the journal's cursor.
# test: t/unit/add/search_faults.c
# case: an unreadable last entry yields no older position
# expect: the search for the cursor fails
s/b.status = bk_journal_read_end(/(void)bk_journal_read_end(/
