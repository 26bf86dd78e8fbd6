# bk-bookied/store/store_add.c
# A batch is compared with the flushed entries that it overlaps.
# test: t/unit/bookie/store/store_batches.c
# case: a batch follows the rules for fences and duplicates as a whole
# expect: a conflict with an entry log
/^add_batch(/,/^}/s/overlaps_older(s, add, l, h)/false/
