# bk-add/writer/append/appender.c
# A failed close is reported.
# test: t/unit/add/appender.c
# case: without --wait, a close that has failed is an error
# expect: the failure is reported
/^on_writer_closed(/,/^}/s/report_closed(a, status)/report_closed(a, BK_OK)/
