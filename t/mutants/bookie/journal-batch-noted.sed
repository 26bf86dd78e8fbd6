# bk-bookied/journal/syncer.c
# The manifest records the last synced batch, so that an older segment is noticed.
# test: t/unit/bookie/files/file_loss.c
# case: a start notices an older copy of a journal segment
# expect: the start is refused
/^write_slot(/,/^}/s/manifest_note_batch(y->manifest, &s->listed, slot->offset) == -1/false/
