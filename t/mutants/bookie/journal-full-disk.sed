# bk-bookied/journal/syncer.c
# A batch that finds the disk full is not durable.
# test: t/unit/bookie/journal/segment_faults.c
# case: a journal whose writes are stuck accepts few more batches
# expect: the batches do not fill the spare segments
/^write_slot(/,/^}/s/return (NO_SPACE)/return (WRITTEN)/
