# bk-add/bk-ship/source/claims.c
# A file that moves to the path of another log stays with its first log.
# test: t/system/bk-add/files/ship-moved-files.bats
# case: numbered archives repeat no line, and their deletion causes no warning
# expect: `has_once 14
s/s->leaves_path = verdict == VERDICT_CEDED || /s->leaves_path = /
