# lib/tool/unacked.c
# The directory is synced after the --unacked file has been replaced.
# test: t/system/bk-add/add.bats
# case: the --unacked file is synced, and replaces an older one only after that
# expect: grep -A 1 ' rename'
s/sync_name(u->target);//
