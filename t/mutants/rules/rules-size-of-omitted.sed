# bk-add/writer/append/appender_send.c
# A log's size includes the omitted input, even if that is no file.
# test: t/system/bk-add/listen-rules.bats
# case: a log's size includes the omitted messages, with their prefixes
# expect: the sizes are
s/^\tif (has_gaps(a))$/\tif (has_offsets(a))/
