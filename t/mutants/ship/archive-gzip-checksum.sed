# bk-add/bk-ship/content/decoder.c
# An archive with a wrong checksum is not complete.
# test: t/unit/add/archive_end.c
# case: gzip: a file with a damaged trailer is not complete
# expect: the damage is reported
s/d->corrupt = isal_inflate(z) < 0;/(void)isal_inflate(z);/
