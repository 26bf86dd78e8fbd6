# bk-add/bk-ship/follow/follow_read.c
# A shipper reports an archive that ends too early.
# test: t/system/bk-add/files/ship-read-errors.bats
# case: an archive that is cut off is reported
# expect: expected exit code 1
s/end_compressed(f, n == -1)/end_compressed(f, false)/
