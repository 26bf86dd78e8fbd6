# bk-read/fields/required_words.c
# The index does not rule out an address in which JSON has escaped a dot.
# test: t/system/bk-read/read-where.bats
# case: an index never changes the result of --where
# expect: k=10.20.30.40
s/1 + w->ndots : 0/1 : 0/
