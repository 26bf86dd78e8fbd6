# bk-add/bk-journal/journal.c
# A ledger is added only if the log is as the search saw it.
# test: t/unit/add/journal_position.c
# case: a ledger is added only if the log is as the search saw it
# expect: a new log is noticed
s/!cursor_search_is_current(&j->last, previous)/false/
