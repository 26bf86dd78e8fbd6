/*
 * memtable_sort.h - sorts memtable items by ledger id and entry id, the order
 * in which a flush writes them.
 */
#ifndef BOOKIE_MEMTABLE_SORT_H
#define BOOKIE_MEMTABLE_SORT_H

#include "bk-bookied/table/memtable.h"

/* Stably sort the n items in a by ledger id and entry id, using b as scratch
 * space of the same size. Return a or b, whichever holds the result. */
struct memtable_item *memtable_sort(struct memtable_item *a,
    struct memtable_item *b, size_t n);

#endif
