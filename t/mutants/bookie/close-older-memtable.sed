# bk-bookied/store/store.c
# A stop keeps the journal if the older memtable cannot be flushed.
# test: t/unit/bookie/files/file_loss.c
# case: a stop keeps the journal if only the newer memtable can be flushed
# expect: all entries survive the stop
/^flush_all(/,/^}/s/s->frozen_position) != 0/s->frozen_position) == 2/
