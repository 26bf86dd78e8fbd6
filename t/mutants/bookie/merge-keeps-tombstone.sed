# bk-bookied/jobs/merge.c
# Only a merge with the oldest index file drops a tombstone.
# test: t/unit/bookie/files/file_loss.c
# case: a merge keeps a tombstone while an older index lists its ledger
# expect: the merged index has the tombstone
/^is_expired(/,/^}/s/!g->m->is_oldest ||//
