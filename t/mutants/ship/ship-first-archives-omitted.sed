# bk-add/bk-ship/follow/follow.c
# A first run lists the older files again if a rotation has shown their names.
# test: t/system/bk-add/files/ship-archives.bats
# case: a rotation while the first run waits for a bookie leaves no archive out
# expect: all_have
s/return (f->source.horizon.shape != f->first_shape);/return (false);/
