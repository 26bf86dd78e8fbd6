# bk-bookied/journal/journal_append.c
# Every segment of a split record is kept until the record is flushed.
# test: t/unit/bookie/journal/journal.c
# case: a large record is split across segments and reassembled
# expect: a checkpoint inside the large record releases none of its parts
/^put_record(/,/^}/s/first != j->current/false/
