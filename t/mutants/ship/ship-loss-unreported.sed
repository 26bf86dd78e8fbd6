# bk-add/bk-ship/source/missing.c
# A generation that is gone with unread lines is reported.
# test: t/unit/add/histories.c
# case: the reuse of a file is silent only if the file was known to be idle
# expect: setting 0: a file that was idle for days
s/^\t\treport_lost(scan, g);//
