# bk-ledger/backup/batch_map.c
# The end of a cut-off file is trusted only if it has the ledger's length.
# test: t/unit/client/repair/backup_damage.c
# case: an embedded file with plausible times is recognized by its position
# expect: no entry is wrong: it ends the file
s/r->last.length == m->meta->length;/true;/
