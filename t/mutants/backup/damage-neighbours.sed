# bk-ledger/backup/batch_map.c
# A restore gives up two uncertain runs of batches that contradict each other.
# test: t/unit/client/repair/backup_damage.c
# case: an embedded file with plausible times is recognized by its position
# expect: no entry is wrong: it contradicts an uncertain run
s/if (previous != NULL &&/if (false \&\&/
