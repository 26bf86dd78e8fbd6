# bk-add/bk-ship/source/duplicate.c
# An archive is stored even if the truncated file begins with its lines again.
# test: t/system/bk-add/files/ship-repetitions.bats
# case: an archive with which the truncated file begins again is stored, with a warning
# expect: repeat_job 3 1 2 copytruncate
s/if (may_precede_truncation(s, g, c))/if (may_precede_truncation(s, g, c) \&\& false)/
