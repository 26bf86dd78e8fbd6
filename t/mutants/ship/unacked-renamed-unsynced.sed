# lib/tool/unacked.c
# A new --unacked file is synced before it replaces the old one.
# test: t/system/bk-add/add.bats
# case: the --unacked file is synced, and replaces an older one only after that
# expect: grep -B 1 ' rename'
s/^\tif (fsync(u->fd) == -1)/\tif (false)/
