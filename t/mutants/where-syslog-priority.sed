# bk-read/fields/where.c
# The index and the scan do not look for the name of a severity, which is stored as a number.
# test: t/system/bk-read/read-fields.bats
# case: an index changes no result for colours and syslog priorities
# expect: severity=err
s/priority_value(0, w->keys\[i\]) == NULL/true/
