# bk-add/bk-ship/files/resume_ledgers.c
# A position that cannot be decoded is not taken for an absent one.
# test: t/unit/add/resume.c
# case: a position of a newer format is not taken for an absent one
# expect: the search fails
s/else if (status != BK_ENOENTRY)/else if (false)/
