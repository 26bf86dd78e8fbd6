# bk-add/bk-ship/source/discover.c
# A rotated file from before the horizon is not stored again.
# test: t/unit/add/histories.c
# case: a shipper that runs after every rotation raises no alarm
# expect: histories nights
/^is_new(/,/^}/s/ || !file_is_recent(s, info)//
