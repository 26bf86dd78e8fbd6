# bk-add/bk-ship/follow/follow_choose.c
# An unfinished last line of the live file is withheld.
# test: t/unit/add/file_reader.c
# case: an unfinished last line of the live file is withheld
# expect: the rest is left
s/return (BK_FOREVER);/return (0);/
