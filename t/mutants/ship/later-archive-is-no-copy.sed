# bk-add/bk-ship/source/duplicate.c
# A later file of a series is stored even if an older one starts with its lines.
# test: t/system/bk-add/files/ship-repetitions.bats
# case: an archive that equals the start of another generation is stored
# expect: repeat_job 2 1 0 create compress
/^is_copy_of(/,/^}/s/follows_in_series(s, g, c)/false/
