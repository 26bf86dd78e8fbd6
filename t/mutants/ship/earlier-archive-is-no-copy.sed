# bk-add/bk-ship/source/duplicate.c
# A file that was finished before the live one began is not its copy.
# test: t/system/bk-add/files/ship-repetitions.bats
# case: an archive that equals the start of another generation is stored
# expect: repeat_job 2 1 2 create compress
s/predates(g, c, size)/(predates(g, c, size) \&\& false)/
