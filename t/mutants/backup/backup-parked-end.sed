# bk-ledger/backup/catalog.c
# A parked ledger's file is reused only if the bookies confirm the end in its note.
# test: t/system/bk-ledger/backup-parked.bats
# case: a backup has the entries that follow the note of a ledger that was rolled back
# expect: cmp: EOF on -
s/item->end.stored != note.last_entry/false/
