# lib/tool/unacked.c
# The directory of a new --unacked file is synced.
# test: t/system/bk-add/add.bats
# case: the --unacked file is synced, and the next run keeps its lines
# expect: realpath .)>) *= 0" trace
s/sync_name(u->path);/(void)0;/
