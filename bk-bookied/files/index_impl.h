/*
 * index_impl.h - the in-memory form of an open index file, shared by index.c
 * and index_cursor.c.
 */
#ifndef BOOKIE_INDEX_IMPL_H
#define BOOKIE_INDEX_IMPL_H

#include "bk-bookied/files/index.h"

#include <stdatomic.h>

/* The ledger id and first entry id at which a page of index entries starts.
 * These keys stay in memory, so that a search can choose which pages to
 * read. */
struct page_key {
	int64_t ledger_id;
	int64_t first;
	/* The page at which to start searching for an entry id in this page's
	 * range. Normally that is this page itself. Extents can overlap,
	 * however, so an earlier page may also list an extent with ids in this
	 * range. `from` is then the first such page. */
	uint32_t from;
	uint32_t page;
};

struct index {
	atomic_uint refs;
	const char *dir;
	uint32_t low, high, tier, seed;
	int fd;
	uint64_t size;
	bool is_removed; /* index_remove() was called. */
	uint32_t npages;
	uint64_t nledgers;
	uint64_t position;
	struct page_key *page_keys;
	size_t npage_keys;
	uint32_t *state_pages;
	size_t nstate_pages;
	uint32_t *replaced; /* Entry logs that compaction made obsolete. */
	size_t nreplaced;
	uint8_t *filter;
	size_t filter_size;
};

#endif
