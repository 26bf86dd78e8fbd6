# bk-add/bk-ship/content/decoder.c
# An archive that is cut off is not complete.
# test: t/unit/add/archive_end.c
# case: gzip: a file is complete only at the end of a stream
# expect: a file that is cut off is incomplete
s/d->at_boundary && !d->corrupt ? 0/!d->corrupt ? 0/
