# bk-add/bk-journal/cursor.c
# A search that has met an open ledger is repeated.
# test: t/unit/add/journal_position.c
# case: a ledger is added only if the log is as the search saw it
# expect: an open ledger is searched
s/ && !seen->was_open &&/ \&\&/
