# hub-sub/conf/where.c
# hub-sub refuses a comparison, which would discard every message.
# test: t/system/hub-sub/sub.bats
# case: --where refuses a comparison, and keeps the stored filter
# expect: expected exit code 64
s/strchr("<>!", equals\[-1\]) != NULL/false/
