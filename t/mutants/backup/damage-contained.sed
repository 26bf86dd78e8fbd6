# bk-ledger/backup/batch_map.c
# A restore gives up batches that lie within a damaged batch.
# test: t/unit/client/repair/backup_damage.c
# case: an embedded file with plausible times is recognized by its position
# expect: no entry is wrong: the container's header
s/runs\[i\].end > runs\[i\].container_end/true/
