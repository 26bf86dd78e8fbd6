/*
 * reader_prefetch.c - fetches the first entries of a ledger before it is read.
 *
 * A prefetch is a paused read. All prefetches of a client together stay within its budget
 * of bytes in flight. A prefetch is wasted if its reader is opened again because it has
 * become outdated. Later prefetches then get less room, until reads have made up for the waste.
 */
#include "client/ledger/reader/reader_impl.h"

#include <sys/param.h>

/* An estimate of the bytes that a response needs apart from its entries. */
#define LEDGER_OVERHEAD 512
/* Waste at most one prefetched byte per WASTE_RATIO bytes read. */
#define WASTE_RATIO 32
/* If a bookie's round-trip time is below DISTANT, the limit for all prefetches falls in
 * proportion, from BK_WINDOW_BYTES to no less than NEAR_BYTES. With such a near bookie,
 * larger prefetches would save little time, and could be wasted. */
#define DISTANT (50 * BK_MS)
#define NEAR_BYTES ((size_t)1024 * 1024)

static uint64_t
count_wanted(const struct bk_reader *r)
{
	uint64_t n = r->restricted ? 0 : (uint64_t)r->lac + 1;

	return (n + bk_runs_count(&r->candidates, r->lac));
}

/* Return the bytes that a prefetch is expected to get if it asks for `limit`. A bookie
 * returns at least a whole entry or batch. */
static size_t
expected_size(const struct bk_reader *r, size_t limit)
{
	limit = MAX(limit, MAX(r->entry_size, BK_BATCH_PAYLOAD_MAX));
	return ((size_t)MIN(MIN(count_wanted(r), limit) * r->entry_size +
		LEDGER_OVERHEAD,
	    limit));
}

/* Return the byte limit for all prefetches together. It depends on the nearest bookie of
 * the ledger's first fragment. */
static size_t
prefetch_budget(struct bk_reader *r)
{
	struct bk_env *env = r->c->env;
	size_t budget =
	    MIN(bk_flow_of(env, NULL, BK_DOWNLOAD).budget, BK_WINDOW_BYTES);
	int64_t latency = DISTANT;

	for (int i = 0; budget > NEAR_BYTES && i < r->quorum.ensemble_size;
	     i++) {
		struct bk_peer *peer =
		    env->ops->peer(env, r->meta.fragments[0].bookies[i]);
		struct bk_flow flow = bk_flow_of(env, peer, BK_DOWNLOAD);

		if (flow.speed > 0)
			latency = MIN(latency, flow.latency);
	}
	return (MIN(budget,
	    MAX((size_t)((int64_t)BK_WINDOW_BYTES * latency / DISTANT),
		NEAR_BYTES)));
}

bool
bk_reader_prefetch(struct bk_reader *r)
{
	struct bk_client *c = r->c;
	size_t budget, size;

	if (r->range.active || r->is_scouted || count_wanted(r) == 0)
		return (true);
	budget = prefetch_budget(r);
	budget -= MIN(c->prefetched_in_vain, budget - budget / WASTE_RATIO);
	/* One large ledger must leave room for the small ones before it. */
	size = expected_size(r, budget / 2);
	if (size > budget / 2 || c->prefetched + size > budget)
		return (false);
	/* The size of a small ledger is limit enough. A higher limit lets one request get
	 * all of it. */
	bk_reader_read(r, 0, r->lac,
	    &(struct bk_read_options){
		.window_bytes = size < budget / 2 ? 8 * size : size},
	    NULL, NULL, NULL);
	r->range.paused = true;
	r->range.sparse = r->restricted;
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

void
bk_prefetch_discard(struct bk_reader *r)
{
	struct bk_client *c = r->c;

	c->prefetched_in_vain = MIN(BK_WINDOW_BYTES,
	    c->prefetched_in_vain + MIN(r->prefetched, r->window.bytes));
	bk_prefetch_end(r);
}

void
bk_prefetch_earn(struct bk_client *c, size_t size)
{
	c->prefetched_in_vain -= MIN(c->prefetched_in_vain, size / WASTE_RATIO);
}
