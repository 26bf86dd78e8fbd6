# bk-add/bk-journal/cursor.c
# The main position is that of the last stored entry.
# test: t/unit/add/journal_position.c
# case: omitted entries are skipped only by the same filters
# expect: the main position is
s/p->has_moved ? &p->shipped : &p->at/\&p->at/
