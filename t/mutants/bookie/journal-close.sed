# bk-bookied/journal/journal.c
# Closing empties the journal only if all its records are flushed.
# test: t/unit/bookie/journal/journal.c
# case: appended records are replayed in order
# expect: there are three batches
/^journal_close(/,/^}/s/j->checkpoint + 1 >= j->next/true/
