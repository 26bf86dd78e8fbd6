# bk-add/bk-journal/cut_streams.c
# A run finds the lines that are cut at its position.
# test: t/unit/add/journal_entry_rules.c
# case: a run masks the rest of a line that an earlier run has begun
# expect: the rest is masked
s/name, read_marks(line).after);/name, false);/
