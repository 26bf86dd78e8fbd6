# bk-read/fields/key_survey.c
# The counts of a search thread are refused if they have a key that still counts as missing.
# test: t/system/bk-read/tally-threads.bats
# case: the threads do not hide a rare key, or the only keys, from the warnings
# expect: lacks the key 'rare'
s/bit_of(first + i)) != 0)/bit_of(first + i)) != 0 \&\& false)/
