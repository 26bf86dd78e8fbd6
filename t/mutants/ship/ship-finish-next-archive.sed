# bk-add/bk-ship/source/discover.c
# A run that only finishes an archive does not store the next one at its name.
# test: t/system/bk-add/files/ship-moved-files.bats
# case: a run that finishes an absent archive does not store the next one at that name
# expect: has_once 4
s/needs_no_new_file ||/false ||/
