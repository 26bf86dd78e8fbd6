# lib/tool/unacked.c
# The --unacked file is synced before the program exits.
# test: t/system/bk-add/add.bats
# case: the --unacked file is synced, and the next run keeps its lines
# expect: grep -q 'fsync([0-9]*<.*/saved>)
s/u->regular && fsync(u->fd) == -1/false/
