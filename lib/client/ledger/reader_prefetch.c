/*
 * reader_prefetch.c - fetches the first entries of a ledger before it is read.
 *
 * A prefetch is a paused read. All prefetches of a client share one budget, which
 * follows the read-ahead limit that the client's readers have found to suit the
 * network. On a slow link, they therefore make no request time out.
 */
#include "client/ledger/reader_impl.h"

#include <sys/param.h>

/* Estimates of the bytes that a response needs for each entry and each ledger. */
#define ENTRY_OVERHEAD 64
#define LEDGER_OVERHEAD 512
/* The length of an open ledger is unknown, so this is assumed for each entry. */
#define OPEN_ENTRY 1024

/* Return the expected size of the ledger's entries, but at most `limit`. */
static size_t
expected_size(const struct bk_reader *r, size_t limit)
{
	uint64_t entries = MIN((uint64_t)r->lac + 1, limit);
	uint64_t length = r->closed ? MIN((uint64_t)r->meta.length, limit) :
				      entries * OPEN_ENTRY;

	return ((size_t)MIN(length + entries * ENTRY_OVERHEAD + LEDGER_OVERHEAD,
	    limit));
}

bool
bk_reader_prefetch(struct bk_reader *r)
{
	struct bk_client *c = r->c;
	size_t budget = MAX(c->read_budget, BK_BUDGET_MIN);
	size_t size;

	if (r->range.active || r->lac < 0)
		return (true);
	if (c->read_budget == 0)
		budget = BK_BUDGET_FIRST;
	/* One large ledger must leave room for the small ones before it. */
	size = expected_size(r, budget / 2);
	if (c->prefetched + size > budget)
		return (false);
	/* The size of a small closed ledger is limit enough. A higher limit lets
	 * one request get all of it. */
	r->window.budget = r->closed && size < budget / 2 ?
	    MAX(8 * size, BK_BUDGET_FIRST) :
	    MAX(size, BK_BUDGET_MIN);
	bk_reader_read(r, 0, r->lac,
	    &(struct bk_read_options){.window_bytes = r->window.budget}, NULL,
	    NULL, NULL);
	r->range.paused = true;
	r->prefetched = size;
	c->prefetched += size;
	return (true);
}

void
bk_prefetch_end(struct bk_reader *r)
{
	r->c->prefetched -= r->prefetched;
	r->prefetched = 0;
}
