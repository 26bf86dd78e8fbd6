# bk-bookied/store/store_load.c
# A start deletes an index file only if another covers all its logs.
# test: t/unit/bookie/store/store_manifest.c
# case: listed log 1 of 2 is kept on a full disk if its index is lost (0 newer entries in the journal)
# expect: the storage does not open
/^is_covered(/,/^}/s/f->low >= index_low(st->files\[i\])/true/
