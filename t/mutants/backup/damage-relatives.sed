# bk-ledger/backup/batch_map.c
# A restore gives up batches that could be a part of an embedded file that it has found.
# test: t/unit/client/repair/backup_damage.c
# case: an embedded file with plausible times is recognized by its position
# expect: no entry is wrong: it continues a foreign run
s/r->verdict = RUN_SUSPECT;/r->verdict = RUN_PLAUSIBLE;/
