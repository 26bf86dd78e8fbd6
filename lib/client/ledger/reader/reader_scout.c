/*
 * reader_scout.c - searches the first entries of a ledger before it is read.
 *
 * A scout is a copy of a reader whose search is paused, so it fetches and searches only
 * what fits into its window. Confirmed entries never change. The scout's work therefore
 * stays valid if the ledger is opened again because its metadata may be outdated.
 */
#include "client/ledger/reader/reader_impl.h"

#define SCOUT_BYTES ((size_t)1024 * 1024)
#define SCOUT_FETCHES 4

/* Move the fetches of `from`, and the replicas to which they refer, to `to`, which has no
 * fetches. Failed fetches are dropped, because their bookies may be back by now. */
static void
move_window(struct bk_reader *to, struct bk_reader *from)
{
	struct bk_fetch *f, *next;
	struct bk_replica *rep;

	to->window = from->window;
	TAILQ_INIT(&to->window.fetches);
	TAILQ_CONCAT(&to->window.fetches, &from->window.fetches, link);
	from->window.count = from->window.bytes = from->window.nbackoff = 0;
	from->window.scan = NULL;
	while ((rep = SLIST_FIRST(&from->replicas)) != NULL) {
		SLIST_REMOVE_HEAD(&from->replicas, link);
		SLIST_INSERT_HEAD(&to->replicas, rep, link);
	}
	to->ensemble_of = from->ensemble_of = SIZE_MAX;
	to->tick = from->tick;
	TAILQ_FOREACH_SAFE(f, &to->window.fetches, link, next) {
		f->reader = to;
		if (f->state == BK_FETCH_FAILED)
			bk_window_drop(f);
	}
	to->window.stale = true;
	bk_reader_cancel(from);
}

struct bk_reader *
bk_scout_new(struct bk_reader *r, int64_t first, int64_t last,
    struct bk_sieve *sieve, const struct bk_sieve_total *total)
{
	const struct bk_read_options o = {.window_entries = SCOUT_FETCHES,
	    .window_bytes = SCOUT_BYTES,
	    .sieve = sieve,
	    .total = total};
	struct bk_flow flow = bk_flow_of(r->c->env, NULL, BK_DOWNLOAD);
	struct bk_reader *scout;

	if (flow.in_flight > flow.budget / 2 ||
	    (scout = bk_reader_copy(r)) == NULL)
		return (NULL);
	bk_reader_read(scout, first, last, &o, NULL, NULL, NULL);
	scout->range.paused = scout->is_scout = r->is_scouted = true;
	if (r->prefetched > 0) {
		bk_prefetch_end(r);
		move_window(scout, r);
		bk_window_continue(scout, &o);
	}
	/* The requests count towards the link's budget before the next scout starts. */
	(void)bk_window_fill(scout);
	return (scout);
}

void
bk_reader_take_scout(struct bk_reader *r, struct bk_reader *scout)
{
	bk_reader_free(r->scout);
	r->scout = scout;
}

bool
bk_scout_hand_over(struct bk_reader *r, const struct bk_read_options *o)
{
	struct bk_reader *scout = r->scout;
	/* A ledger may have been replaced by another one with the same id. */
	bool fits = scout != NULL && o->sieve == scout->range.sieve &&
	    scout->meta.ctime_ms == r->meta.ctime_ms && scout->lac <= r->lac &&
	    scout->window.count > 0;

	if (fits) {
		bk_reader_cancel(r);
		move_window(r, scout);
	}
	bk_reader_take_scout(r, NULL);
	return (fits);
}
