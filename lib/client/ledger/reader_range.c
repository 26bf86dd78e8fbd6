/*
 * reader_range.c - reads a range of entries and delivers them in order.
 *
 * Entries are fetched ahead, within limits on their number and expected size.
 * An entry that arrives in order is delivered straight from the response; one
 * that arrives early is copied. Before a failure is reported, the metadata is
 * reread, because a repair may have moved the entry to other bookies.
 */
#include "client/ledger/reader_impl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW_ENTRIES 512
#define WINDOW_BYTES ((size_t)4 * 1024 * 1024)
#define OVERLOAD_TICKS ((uint32_t)(30 * BK_SECOND / BK_READER_TICK))
#define OPEN_ENDED_WINDOW \
	16 /* read-ahead when the end of the range is unknown */

static struct bk_fetch *
slot(const struct bk_range *g, int64_t entry_id)
{
	return (&g->ring[(size_t)entry_id % g->window]);
}

/* Cancel all fetches, which makes the reader available for another read. */
void
bk_range_stop(struct bk_reader *r)
{
	struct bk_range *g = &r->range;
	int64_t e;

	for (e = g->head; g->ring != NULL && e < g->next; e++)
		bk_fetch_drop(slot(g, e));
	free(g->ring);
	free(g->requests);
	memset(g, 0, sizeof(*g));
}

/* End the read. The callback may free the reader or start another read. */
static void
finish(struct bk_reader *r, enum bk_status status)
{
	bk_done_cb *done = r->range.done;
	void *arg = r->range.arg;

	bk_range_stop(r);
	done(arg, status);
}

/* Return the number of entries that may be fetched ahead. */
static int64_t
read_ahead_limit(const struct bk_range *g)
{
	size_t n = g->window_bytes / g->estimate;

	if (n > g->window)
		n = g->window;
	if (n > g->limit.now)
		n = g->limit.now;
	if (g->to_the_end && n > OPEN_ENDED_WINDOW)
		n = OPEN_ENDED_WINDOW;
	return (n == 0 ? 1 : (int64_t)n);
}

/* Restart the overloaded fetches that lie within the current window. */
static void
retry_overloaded(struct bk_reader *r)
{
	struct bk_range *g = &r->range;
	int64_t e, end = g->head + read_ahead_limit(g);

	for (e = g->head; g->nbackoff > 0 && e < g->next && e < end; e++) {
		struct bk_fetch *f = slot(g, e);

		if (f->state != BK_FETCH_BACKOFF)
			continue;
		bk_fetch_resume(f);
		if (f->state == BK_FETCH_FAILED)
			bk_reader_notify(r);
	}
}

static void
fill_window(struct bk_reader *r)
{
	struct bk_range *g = &r->range;

	retry_overloaded(r);
	while (!g->paused && g->next <= g->last &&
	    g->next - g->head < read_ahead_limit(g)) {
		struct bk_fetch *f = slot(g, g->next);

		bk_fetch_start(f, g->next, g->only);
		if (f->state == BK_FETCH_FAILED)
			bk_reader_notify(r);
		g->next++;
	}
	bk_reader_start_ticker(r);
}

/* Deliver the entry at head. Return false if the callback freed the reader. */
static bool
deliver(struct bk_reader *r, const struct bk_fetch *f)
{
	struct bk_range *g = &r->range;
	struct bk_read_entry entry = {
	    .entry_id = f->entry_id,
	    .payload = f->payload,
	    .header = f->header,
	    .bookie = f->from->id,
	};
	bool more;

	bk_pin(&r->pins);
	more = g->each(g->arg, &entry);
	if (!bk_unpin(&r->pins, r))
		return (false);
	if (!more)
		g->paused = true;
	return (true);
}

static void refresh_metadata(struct bk_reader *r);

/*
 * Handle a failed fetch of the next entry to deliver. In an open-ended read, a
 * missing entry above the LAC is the normal end. ENOLEDGER from a bookie is
 * reported as ENOENTRY, because the reread metadata shows that the ledger
 * exists.
 */
static void
head_failed(struct bk_reader *r, const struct bk_fetch *f)
{
	struct bk_range *g = &r->range;
	bool absent = bk_status_is_absent(f->status);

	if (g->refreshed != f->entry_id)
		refresh_metadata(r);
	else if (g->to_the_end && f->entry_id > r->lac && absent)
		finish(r, BK_OK);
	else
		finish(r, absent ? BK_ENOENTRY : f->status);
}

/*
 * Deliver the entries that are ready and start more fetches. The reader may be
 * freed on return, so the caller must not touch it afterwards.
 */
static void
advance(struct bk_reader *r)
{
	struct bk_range *g = &r->range;

	while (!g->paused && !g->refreshing && g->head < g->next) {
		struct bk_fetch *f = slot(g, g->head);

		if (f->state == BK_FETCH_FAILED) {
			head_failed(r, f);
			return;
		}
		if (f->state != BK_FETCH_READY)
			break;
		if (!deliver(r, f))
			return;
		bk_fetch_drop(f);
		g->head++;
	}
	if (g->head > g->last && !g->paused) {
		finish(r, BK_OK);
		return;
	}
	fill_window(r);
}

static void
update_estimate(struct bk_range *g, size_t len)
{
	size_t fading = g->estimate - g->estimate / 16;

	len += sizeof(struct bk_fetch);
	g->estimate = len > fading ? len : fading;
}

void
bk_range_accept(struct bk_fetch *f, struct bk_bytes entry)
{
	struct bk_reader *r = f->reader;
	struct bk_range *g = &r->range;

	update_estimate(g, entry.len);
	bk_aimd_increase(&g->limit);
	g->stuck = false;
	if (f->entry_id != g->head || g->paused || g->refreshing) {
		size_t head = (size_t)(f->payload.data - entry.data);

		if ((f->copy = malloc(entry.len + 1)) == NULL) {
			finish(r, BK_ENOMEM);
			return;
		}
		memcpy(f->copy, entry.data, entry.len);
		f->payload.data = f->copy + head;
		return;
	}
	advance(r);
}

bool
bk_range_overloaded(struct bk_fetch *f)
{
	struct bk_reader *r = f->reader;
	struct bk_range *g = &r->range;

	bk_aimd_decrease(&g->limit);
	if (!g->stuck) {
		g->stuck = true;
		g->stuck_since = r->tick;
	} else if (r->tick - g->stuck_since >= OVERLOAD_TICKS)
		return (false);
	g->nbackoff++;
	return (true);
}

void
bk_range_failed(struct bk_fetch *f)
{
	if (f->entry_id == f->reader->range.head)
		advance(f->reader);
}

/* If the ledger has been closed, cut the range off at its last entry. */
static void
clamp(struct bk_reader *r)
{
	struct bk_range *g = &r->range;
	int64_t e;

	if (!r->closed || g->last <= r->lac)
		return;
	g->last = r->lac > g->head - 1 ? r->lac : g->head - 1;
	for (e = g->last + 1; e < g->next; e++)
		bk_fetch_drop(slot(g, e));
	if (g->next > g->last + 1)
		g->next = g->last + 1;
}

static void
on_refreshed(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct bk_reader *r = bk_weakref_release(arg);
	struct bk_range *g;
	int64_t e;

	if (r == NULL || !r->range.refreshing)
		return;
	g = &r->range;
	g->refreshing = false;
	if (status == BK_ENOLEDGER ||
	    (status == BK_OK && bk_reader_adopt_meta(r, m, version) != 0)) {
		finish(r, status == BK_OK ? BK_ENOMEM : status);
		return;
	}
	clamp(r);
	for (e = g->head; e < g->next; e++) {
		struct bk_fetch *f = slot(g, e);

		if (f->state == BK_FETCH_FAILED && g->only == NULL &&
		    bk_fetch_moved(f))
			bk_fetch_start(f, e, NULL);
	}
	advance(r);
}

static void
refresh_metadata(struct bk_reader *r)
{
	r->range.refreshing = true;
	r->range.refreshed = r->range.head;
	bk_ledger_read(r->c->tree, r->ledger_id, BK_NO_WATCH, on_refreshed,
	    bk_weakref_acquire(r->weakref));
}

void
bk_range_tick(struct bk_reader *r)
{
	struct bk_range *g = &r->range;
	int64_t e;

	if (!g->active)
		return;
	for (e = g->head; e < g->next; e++)
		bk_fetch_tick(slot(g, e));
	bk_reader_start_ticker(r);
	advance(r);
}

void
bk_range_notify(struct bk_reader *r)
{
	if (!r->range.active)
		return;
	if (r->range.status != BK_OK)
		finish(r, r->range.status);
	else
		advance(r);
}

static enum bk_status
prepare(struct bk_reader *r, const struct bk_read_options *o)
{
	struct bk_range *g = &r->range;
	size_t i, qw = (size_t)r->quorum.write_quorum;

	g->window = o->window_entries != 0 ? o->window_entries : WINDOW_ENTRIES;
	g->window_bytes = o->window_bytes != 0 ? o->window_bytes : WINDOW_BYTES;
	if ((uint64_t)(g->last - g->head) < g->window)
		g->window = (size_t)(g->last - g->head) + 1;
	g->estimate = g->window_bytes / 8 + 1;
	g->limit = (struct bk_aimd){g->window, g->window};
	if (o->bookie != NULL &&
	    (g->only = bk_reader_replica(r, o->bookie)) == NULL)
		return (BK_ENOMEM);
	g->ring = calloc(g->window, sizeof(*g->ring));
	g->requests = calloc(g->window * qw, sizeof(*g->requests));
	if (g->ring == NULL || g->requests == NULL)
		return (BK_ENOMEM);
	for (i = 0; i < g->window; i++) {
		g->ring[i].reader = r;
		g->ring[i].requests = g->requests + i * qw;
	}
	return (BK_OK);
}

void
bk_reader_read(struct bk_reader *r, int64_t first, int64_t last,
    const struct bk_read_options *options, bk_entry_cb *each, bk_done_cb *done,
    void *arg)
{
	static const struct bk_read_options plain = {.unconfirmed = false};
	const struct bk_read_options *o = options != NULL ? options : &plain;
	struct bk_range *g = &r->range;

	assert(!g->active);
	*g = (struct bk_range){
	    .active = true,
	    .to_the_end = o->unconfirmed && last == INT64_MAX && !r->closed,
	    .head = first,
	    .next = first,
	    .last = last,
	    .refreshed = -1,
	    .seal = o->seal,
	    .each = each,
	    .done = done,
	    .arg = arg,
	};
	if (last == INT64_MAX && !g->to_the_end)
		g->last = r->lac;
	else if (last > r->lac && o->unconfirmed && r->closed)
		g->last = r->lac;
	else if (last < first || (last > r->lac && !o->unconfirmed))
		g->status = BK_EINVAL;
	if (first < 0)
		g->status = BK_EINVAL;
	if (g->status == BK_OK && g->last >= first)
		g->status = prepare(r, o);
	bk_reader_notify(r);
}

void
bk_reader_resume(struct bk_reader *r)
{
	r->range.paused = false;
	bk_reader_notify(r);
}
