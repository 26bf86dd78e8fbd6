# lib/tool/unacked.c
# The directory of a new --unacked file is synced.
# test: t/system/bk-add/add.bats
# case: the --unacked file is synced, and replaces an older one only after that
# expect: realpath .)>) *= 0" trace
s/sync_name(u->path);/(void)0;/
