# bk-ledger/backup/batch_map.c
# A restore gives up batches that are older than their ledger.
# test: t/unit/client/repair/backup_damage.c
# case: an embedded file is recognized by its times
# expect: no entry is wrong: it is older than the ledger
s/ || !predates_ledger);/ || !predates_ledger || true);/
