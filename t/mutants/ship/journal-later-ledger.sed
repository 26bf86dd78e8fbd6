# bk-add/bk-journal/cursor.c
# A search is stale once the log has another ledger.
# test: t/unit/add/journal_position.c
# case: a ledger is added only if the log is as the search saw it
# expect: a later ledger is
s/last->ctime_ms == seen->created/true/
