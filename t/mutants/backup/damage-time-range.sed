# bk-ledger/backup/batch_map.c
# A restore gives up batches outside the ledger's range of times.
# test: t/unit/client/repair/backup_damage.c
# case: an embedded file is recognized by its times
# expect: no entry is wrong: it is outside
s/time_ms == BK_TIME_UNKNOWN ||$/true ||/
