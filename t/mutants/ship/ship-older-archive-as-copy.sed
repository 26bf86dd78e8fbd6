# bk-add/bk-ship/source/alias.c
# An archive that is older than a file is not a copy of it.
# test: t/system/bk-add/files/ship-archives.bats
# case: an archive that is older than a shipped file is not a copy of its start
# expect: cmp
s/c->info.mtime < earliest/c->info.mtime < 0 * earliest/
