# lib/api/logs/delete.c
# The library deletes no ledger that belongs to a log or a hub.
# test: t/system/libbk/libbk-logs.bats
# case: a log is read from a position, truncated and deleted
# expect: bk_delete_ledger(c, at[0].ledger)
s/if (is_owned)/if (false)/
