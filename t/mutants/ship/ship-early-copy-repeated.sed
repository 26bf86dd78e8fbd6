# bk-add/bk-ship/source/claims.c
# A follower leaves a compressed copy to the log that has its original.
# test: t/system/bk-add/files/ship-moved-files.bats
# case: a follower does not repeat an archive that it sees before the original is deleted
# expect: has_once
s/group_knows_copy(s, c->file))/group_knows_copy(s, c->file) \&\& false)/
