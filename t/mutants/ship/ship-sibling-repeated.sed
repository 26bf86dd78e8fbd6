# bk-add/bk-ship/files/fileset_former.c
# A run on one archive does not store the older archives that another log has.
# test: t/system/bk-add/files/ship-moved-files.bats
# case: a run on one archive does not repeat the older archives of the current file
# expect: has_once
s/!has_sibling_of(&former, f))$/(has_sibling_of(\&former, f) || true))/
