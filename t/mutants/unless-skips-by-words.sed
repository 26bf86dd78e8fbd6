# bk-read/fields/unless.c
# The scan does not skip the entries that lack the words of --unless.
# test: t/system/bk-read/read-conditions.bats
# case: --unless applies to long logs, to -n and to context
# expect: got '
s/where_ops.skip(u->where, text) : 0/where_ops.skip(u->where, text) : where_ops.skip(u->conditions[0], text)/
