# bk-bookied/store/store_flush_job.c
# A flush releases only the journal records that it has stored.
# test: t/unit/bookie/files/file_loss.c
# case: a flush keeps the journal records that follow its memtable
# expect: all entries survive a crash
/^flush_done(/,/^}/s/s->journal, s->frozen_position/s->journal, s->last_position/
