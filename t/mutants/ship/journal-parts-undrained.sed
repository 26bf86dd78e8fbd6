# bk-add/bk-journal/journal.c
# A ledger of parts begins and ends only once the earlier entries are acknowledged.
# test: t/unit/add/journal_position.c
# case: a ledger of parts is left only when they are acknowledged
# expect: the next entry waits
/^choose_ledger(/,/^}/s/!journal_is_drained(j)/false/
