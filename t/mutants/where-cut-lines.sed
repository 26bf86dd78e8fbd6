# bk-read/fields/required_words.c
# The index does not rule out a value that a container runtime has cut in two.
# test: t/system/bk-read/read-where.bats
# case: an index never changes the result of --where
# expect: k=abcd
s/"stdout stderr"/"absent"/
