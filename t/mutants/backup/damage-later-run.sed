# bk-ledger/backup/batch_map.c
# A restore gives up batches that contradict the end of the file.
# test: t/unit/client/repair/backup_damage.c
# case: an embedded file with plausible times is recognized by its position
# expect: no entry is wrong: it contradicts the end
s/else if (later != NULL &&/else if (false \&\&/
