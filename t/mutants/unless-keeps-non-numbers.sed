# bk-read/fields/unless.c
# --unless keeps an entry whose value it cannot compare.
# test: t/system/bk-read/read-conditions.bats
# case: --unless leaves out only the entries that meet a condition, also with an index
# expect: n>1
s/if (one == BK_MATCH)$/if (one != BK_NO_MATCH)/
