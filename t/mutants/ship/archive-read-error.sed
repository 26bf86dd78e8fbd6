# bk-add/bk-ship/content/decoder.c
# A read error is not the end of an archive.
# test: t/unit/add/archive_end.c
# case: gzip: a read error is not the end of a file
# expect: the error is reported
/^decode_more(/,/^}/s/return (-1);/return (0);/
