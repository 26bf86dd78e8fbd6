# bk-add/bk-ship/source/alias.c
# A lone archive continues the position of its file, even if that file is absent.
# test: t/system/bk-add/files/ship-archives.bats
# case: a lone rotated file adds only the lines that the log lacks
# expect: ships "log
s/return (content_is_compressed(c) &&/return (false \&\& content_is_compressed(c) \&\&/
