# bk-add/bk-ship/source/discover.c
# The search for rotated files does not move past one that it cannot read.
# test: t/system/bk-add/files/ship-read-errors.bats
# case: a rotated file that cannot be read is stored by a later run
# expect: '1 2 3 4'
/^examine(/,/^}/{/s->blocked = MIN(/,+1d}
