/*
 * reader_search.c - delivers only the results of a search.
 *
 * Responses with batches go to the jobs of sieve.h. Whatever a job has no result for
 * takes the ordinary path of reader_range.c, and is tested entry by entry.
 */
#include "client/ledger/reader/reader_impl.h"

#include <sys/param.h>

/* The results of one job may take this fraction of the read-ahead limit. */
#define RESULT_SHARE 32
/* A scout has a small limit and few jobs. */
#define SCOUT_RESULT_SHARE 16

void
bk_reader_restrict(struct bk_reader *r, struct bk_runs *candidates)
{
	bk_runs_fini(&r->candidates);
	r->candidates = *candidates;
	*candidates = (struct bk_runs){0};
	r->restricted = true;
}

bool
bk_reader_is_restricted(const struct bk_reader *r)
{
	return (r->restricted);
}

static bool
test_entry(void *arg, const struct bk_read_entry *entry)
{
	struct bk_range *range = arg;
	struct bk_read_entry e = *entry;

	e.match = bk_sieve_test(range->sieve, e.payload);
	bk_sieve_add_progress(range->sieve, 1);
	return (range->found(range->arg, &e));
}

void
bk_search_begin(struct bk_reader *r, struct bk_sieve *sieve)
{
	struct bk_range *range = &r->range;

	range->sieve = sieve;
	range->sparse = r->restricted;
	range->found = range->each;
	range->each = test_entry;
	range->each_arg = range;
}

int64_t
bk_search_next(const struct bk_reader *r, int64_t id)
{
	/* The carrier of an encrypted batch is needed even if it is not a candidate. */
	if (!r->range.sparse || (id == r->range.head && id < r->range.first))
		return (id);
	id = bk_runs_next(&r->candidates, id);
	return (id >= 0 ? id : INT64_MAX);
}

static void
on_searched(void *arg)
{
	const struct bk_fetch *f = arg;

	f->reader->c->env->ops->timer_set(f->reader->notify, 0);
}

/* Return whether an index, or an earlier search, has excluded some entries. */
static bool
is_selective(const struct bk_reader *r)
{
	return (r->range.sparse && bk_runs_skip(&r->candidates, 0) <= r->lac);
}

static void
start_job(struct bk_reader *r, struct bk_fetch *f, int64_t first)
{
	const struct bk_sieve_input in = {
	    .batches = f->unit.bytes,
	    .first = first,
	    .last = MIN(f->last, r->range.last),
	    .digester = r->digester,
	    .keyring = r->range.keyring,
	    .encrypted_for = r->range.encrypted_for,
	    .result_bytes = r->window.max_bytes /
		(r->is_scout ? SCOUT_RESULT_SHARE : RESULT_SHARE),
	    .is_scan = r->range.keyring == NULL && !is_selective(r),
	    .total = r->range.total,
	    .is_striped = r->window.nlanes > 1,
	    .ready = on_searched,
	    .arg = f,
	};

	/* In a striped ledger, the carrier of a batch may be on another bookie. */
	if (f->unit.nbatches > 0 && in.first <= in.last &&
	    (in.keyring == NULL || r->window.nlanes == 1))
		f->search = bk_sieve_job_new(r->range.sieve, &in);
}

void
bk_search_ahead(struct bk_reader *r)
{
	size_t n = bk_sieve_width(r->range.sieve) + r->window.nlanes;
	int64_t first = MAX(r->range.head, r->range.first);

	for (struct bk_fetch *f = TAILQ_FIRST(&r->window.fetches);
	     f != NULL && n-- > 0; f = TAILQ_NEXT(f, link)) {
		if (f->state != BK_FETCH_READY)
			continue;
		if (f->search == NULL)
			start_job(r, f, MAX(first, f->entry_id));
		/* Consecutive responses usually overlap by a batch. */
		if (r->window.nlanes == 1)
			first = MAX(first, MIN(f->last, INT64_MAX - 1) + 1);
	}
}

static void
deliver(struct bk_reader *r, struct bk_read_entry *e)
{
	struct bk_range *range = &r->range;
	bool more;

	e->entry_id = MIN(e->entry_id, range->last);
	bk_sieve_add_progress(range->sieve, e->entry_id - range->head + 1);
	more = range->found(range->arg, e);
	if (r->pins.freed)
		return;
	range->paused = !more;
	/* The reader's own decryptor has not seen these entries, so for it the read starts
	 * after them. */
	range->first = range->head = e->entry_id + 1;
	range->carrier = -1;
	range->visits = 0;
}

bool
bk_search_skip(struct bk_reader *r)
{
	int64_t next = bk_search_next(r, r->range.head);

	if (next == r->range.head)
		return (false);
	deliver(r,
	    &(struct bk_read_entry){.entry_id = next - 1,
		.match = BK_MATCH_EXCLUDED});
	return (true);
}

bool
bk_search_deliver(struct bk_reader *r, struct bk_fetch *f)
{
	struct bk_read_entry e = {.bookie = f->from->id};

	if (r->range.head < r->range.first)
		return (false);
	if (f->search == NULL)
		start_job(r, f, r->range.head);
	if (f->search == NULL || bk_sieve_job_is_running(f->search) ||
	    !bk_sieve_job_get(f->search, r->range.head, r->range.last,
		r->range.total, &e))
		return (false);
	if (!r->closed)
		r->lac = MAX(r->lac, e.header.lac);
	deliver(r, &e);
	return (true);
}

void
bk_search_drop(struct bk_fetch *f)
{
	bk_sieve_job_free(f->search, &f->unit.copy);
	f->search = NULL;
}
