# bk-add/bk-ship/source/alias.c
# A file that has been emptied does not keep the position of its copy.
# test: t/system/bk-add/files/ship-archives.bats
# case: a run on a copy takes the position if the file has been emptied
# expect: cmp
s/return (is_truncated);/return (false \&\& is_truncated);/
