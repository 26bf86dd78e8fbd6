# bk-add/writer/append/appender.c
# A named log is closed only once all its entries are acknowledged.
# test: t/unit/add/appender.c
# case: a log is closed only once all its entries are acknowledged
# expect: the close waits for
s/!appender_is_all_stored(a)))$/false))/
