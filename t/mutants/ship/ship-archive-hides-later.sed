# bk-add/bk-ship/history/version_alias.c
# A stored archive does not account for a later file that has only its header.
# test: t/system/bk-add/files/ship-archives.bats
# case: a stored archive does not hide a later one with the same name and header
# expect: cmp
s/|| has_grown) &&/|| has_grown || true) \&\&/
