# bk-add/bk-journal/cursor.c
# A search is stale once the last ledger has another entry.
# test: t/unit/add/journal_position.c
# case: a ledger is added only if the log is as the search saw it
# expect: a later entry is
s/last->last_entry == seen->last_entry/true/
