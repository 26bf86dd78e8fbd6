/*
 * index_impl.h - an index file in memory: what its readers share. Nothing else
 * includes this.
 */
#ifndef BOOKIE_INDEX_IMPL_H
#define BOOKIE_INDEX_IMPL_H

#include "bk-bookied/files/index.h"

#include <stdatomic.h>

/* What is kept of a page of records. */
struct fence {
	int64_t ledger_id; /* of its first record */
	int64_t first;
	uint32_t from; /* first page that reaches into this one */
	uint32_t page;
};

struct index {
	atomic_uint users;
	const char *dir;
	uint32_t low, high, tier, seed;
	int fd;
	uint32_t npages;
	uint64_t nledgers;
	uint64_t position;
	struct fence *fences;
	size_t nfences;
	uint32_t *state_pages;
	size_t nstate_pages;
	uint32_t *replaced; /* logs, ascending */
	size_t nreplaced;
	uint8_t *filter;
	size_t filter_size;
};

#endif
