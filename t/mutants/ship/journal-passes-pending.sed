# bk-add/bk-journal/journal.c
# The position passes only acknowledged journal entries.
# test: t/unit/add/journal_position.c
# case: the position passes only acknowledged journal entries
# expect: it is at the acknowledged
s/journal_pass_pending(j, n, &j->progress.at)/journal_pass_pending(j, pending->count, \&j->progress.at)/
