# bk-ledger/backup/server_retention.c
# A user's own limit does not become the default of a restored server.
# test: t/system/bk-ledger/backup-retention.bats
# case: a backup records the server's defaults, and not those of its user
# expect: 5min
s/bk_common.cluster != NULL/bk_common.cluster == NULL/
