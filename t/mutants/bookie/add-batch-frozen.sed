# bk-bookied/store/store_add.c
# A batch is compared with the memtable that is being flushed.
# test: t/unit/bookie/store/store_rules.c
# case: a batch cannot replace the last entry of an earlier memtable
# expect: the batch's status
s/memtable_overlaps(frozen, l->id, h->first, h->last)/false/
