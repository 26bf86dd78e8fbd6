# bk-read/fields/required_words.c
# An address that a colour code hides from the index does not match without an index either.
# test: t/system/bk-read/read-fields.bats
# case: an index changes no result for colours and syslog priorities
# expect: k=10.20.30.40
s/njoined >= 3/njoined >= 30/
