/* memtable_sort.h - what is in a memtable, in the order of the flush. */
#ifndef BOOKIE_MEMTABLE_SORT_H
#define BOOKIE_MEMTABLE_SORT_H

#include "bk-bookied/table/memtable.h"

/* Sort n items in a by ledger and entry id; those alike keep their order. b has
 * room for as many. Returns which of the two holds the result. */
struct memtable_item *memtable_sort(struct memtable_item *a,
    struct memtable_item *b, size_t n);

#endif
