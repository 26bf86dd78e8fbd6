# bk-add/bk-ship/follow/realign.c
# An archive that has only the header of a stored file is not a copy of it.
# test: t/system/bk-add/files/ship-archives.bats
# case: a short archive is stored if it has only the start in common with a shipped file
# expect: cmp
s/r.cut_short && has_records(&r)/r.cut_short/
