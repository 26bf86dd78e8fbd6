# bk-add/bk-journal/cursor.c
# Entries that filters have omitted are skipped only by the same filters.
# test: t/unit/add/journal_position.c
# case: omitted entries are skipped only by the same filters
# expect: other filters search
s/strtoull(rest, &rest, 16) == hash_operands(&o->journal->operands)/strtoull(rest, \&rest, 16) + 1/
