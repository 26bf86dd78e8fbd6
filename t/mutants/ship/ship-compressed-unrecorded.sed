# bk-add/bk-ship/source/discover.c
# A file that is compressed before its log has a position is stored.
# test: t/system/bk-add/files/ship-moved-files.bats
# case: a file is stored if it is compressed while its log has no position
# expect: has_once 3
s/knows_no_file &&/false \&\&/
