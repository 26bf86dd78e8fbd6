# bk-add/bk-ship/source/source_position.c
# A run on a copy leaves the position with the original file.
# test: t/system/bk-add/files/ship-archives.bats
# case: a run on a copy leaves the position with the file, which still grows
# expect: all_have
s/if (g->original_inode != 0)/if (false)/
