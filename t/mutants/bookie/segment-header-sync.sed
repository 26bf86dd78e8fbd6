# bk-bookied/journal/segment.c
# A segment is synced before it gets its name.
# test: t/unit/bookie/journal/journal_fault.c
# case: an I/O error in the sync of a new segment is fatal
# expect: sync of a new segment: failed() is called
/^write_header(/,/^}/s/return (disk_sync(s->fd))/return (0)/
