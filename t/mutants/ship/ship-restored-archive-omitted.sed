# bk-add/bk-ship/source/claims.c
# An archive that is younger than the oldest known generation was not forgotten, and is stored.
# test: t/system/bk-add/files/ship-moved-files.bats
# case: a restored archive is stored although the position has forgotten some files
# expect: has_once
s/candidate_is_forgotten(original, live))/source_may_have_forgotten(original))/
