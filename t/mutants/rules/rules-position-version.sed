# bk-add/writer/position/position.c
# A position with a masked generation has version 3, which older shippers refuse.
# test: t/system/bk-add/files/ship-gaps.bats
# case: files that differ only in their secrets leave the same hashes, whatever later runs mask
# expect: ship --mask
s/f->v\[BK_POSITION_FORMAT\] = BK_POSITION_VERSION;/(void)f;/
