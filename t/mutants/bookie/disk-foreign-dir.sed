# bk-bookied/io/disk.c
# The bookie changes no file in a directory whose lock it has lost.
# test: t/unit/bookie/files/file_loss.c
# case: a storage writes no file into a directory that has replaced its own
# expect: the new directory gets no log
/^may_run(/,/^}/s/dirlock_lost(call->path) != NULL/false/
