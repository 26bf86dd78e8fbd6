# bk-add/bk-journal/cursor.c
# The searched position applies only while its ledger is empty.
# test: t/unit/add/journal_position.c
# case: omitted entries are skipped only by the same filters
# expect: a stored entry supersedes
s/ || m->last_entry >= 0)/)/
