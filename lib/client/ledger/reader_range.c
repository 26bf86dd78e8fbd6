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
/* Number of entries to read ahead when the last entry id is unknown. */
#define OPEN_ENDED_WINDOW 16

static struct bk_fetch *
slot(const struct bk_range *range, int64_t entry_id)
{
	return (&range->ring[(size_t)entry_id % range->window]);
}

/* Cancel all fetches, which makes the reader available for another read. */
void
bk_range_stop(struct bk_reader *r)
{
	struct bk_range *range = &r->range;
	int64_t e;

	for (e = range->head; range->ring != NULL && e < range->next; e++)
		bk_fetch_drop(slot(range, e));
	free(range->ring);
	free(range->requests);
	memset(range, 0, sizeof(*range));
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
read_ahead_limit(const struct bk_range *range)
{
	size_t n = range->window_bytes / range->estimate;

	if (n > range->window)
		n = range->window;
	if (n > range->limit.now)
		n = range->limit.now;
	if (range->to_the_end && n > OPEN_ENDED_WINDOW)
		n = OPEN_ENDED_WINDOW;
	return (n == 0 ? 1 : (int64_t)n);
}

/* Retry the reads that overloaded bookies rejected, as far as the current
 * read-ahead limit allows. */
static void
retry_overloaded(struct bk_reader *r)
{
	struct bk_range *range = &r->range;
	int64_t e, end = range->head + read_ahead_limit(range);

	for (e = range->head; range->nbackoff > 0 && e < range->next && e < end;
	     e++) {
		struct bk_fetch *f = slot(range, e);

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
	struct bk_range *range = &r->range;

	retry_overloaded(r);
	while (!range->paused && range->next <= range->last &&
	    range->next - range->head < read_ahead_limit(range)) {
		struct bk_fetch *f = slot(range, range->next);

		bk_fetch_start(f, range->next, range->only);
		if (f->state == BK_FETCH_FAILED)
			bk_reader_notify(r);
		range->next++;
	}
	bk_reader_start_ticker(r);
}

/* Pass the next entry to the application's callback. Return false if the
 * callback freed the reader. */
static bool
deliver(struct bk_reader *r, const struct bk_fetch *f)
{
	struct bk_range *range = &r->range;
	struct bk_read_entry entry = {
	    .entry_id = f->entry_id,
	    .payload = f->payload,
	    .header = f->header,
	    .bookie = f->from->id,
	};
	bool more;

	bk_pin(&r->pins);
	more = range->each(range->arg, &entry);
	if (!bk_unpin(&r->pins, r))
		return (false);
	if (!more)
		range->paused = true;
	return (true);
}

static void refresh_metadata(struct bk_reader *r);

/*
 * Handle a failure to read the next entry to deliver. The first time, reread
 * the metadata, because the entry may have moved. The second time, end the
 * read. If the caller asked for all unconfirmed entries, a missing entry above
 * the LAC is the normal end. A bookie's ENOLEDGER is reported as ENOENTRY,
 * because the metadata shows that the ledger exists.
 */
static void
head_failed(struct bk_reader *r, const struct bk_fetch *f)
{
	struct bk_range *range = &r->range;
	bool absent = bk_status_is_absent(f->status);

	if (range->refreshed != f->entry_id)
		refresh_metadata(r);
	else if (range->to_the_end && f->entry_id > r->lac && absent)
		finish(r, BK_OK);
	else
		finish(r, absent ? BK_ENOENTRY : f->status);
}

/* Deliver the entries that are ready and start more fetches. The reader may be
 * freed on return, so the caller must not touch it afterwards. */
static void
advance(struct bk_reader *r)
{
	struct bk_range *range = &r->range;

	while (
	    !range->paused && !range->refreshing && range->head < range->next) {
		struct bk_fetch *f = slot(range, range->head);

		if (f->state == BK_FETCH_FAILED) {
			head_failed(r, f);
			return;
		}
		if (f->state != BK_FETCH_READY)
			break;
		if (!deliver(r, f))
			return;
		bk_fetch_drop(f);
		range->head++;
	}
	if (range->head > range->last && !range->paused) {
		finish(r, BK_OK);
		return;
	}
	fill_window(r);
}

static void
update_estimate(struct bk_range *range, size_t len)
{
	size_t fading = range->estimate - range->estimate / 16;

	len += sizeof(struct bk_fetch);
	range->estimate = len > fading ? len : fading;
}

void
bk_range_accept(struct bk_fetch *f, struct bk_bytes entry)
{
	struct bk_reader *r = f->reader;
	struct bk_range *range = &r->range;

	update_estimate(range, entry.len);
	bk_aimd_increase(&range->limit);
	range->stuck = false;
	if (f->entry_id != range->head || range->paused || range->refreshing) {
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
	struct bk_range *range = &r->range;

	bk_aimd_decrease(&range->limit);
	if (!range->stuck) {
		range->stuck = true;
		range->stuck_since = r->tick;
	} else if (r->tick - range->stuck_since >= OVERLOAD_TICKS)
		return (false);
	range->nbackoff++;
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
	struct bk_range *range = &r->range;
	int64_t e;

	if (!r->closed || range->last <= r->lac)
		return;
	range->last = r->lac > range->head - 1 ? r->lac : range->head - 1;
	for (e = range->last + 1; e < range->next; e++)
		bk_fetch_drop(slot(range, e));
	if (range->next > range->last + 1)
		range->next = range->last + 1;
}

static void
on_refreshed(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct bk_reader *r = bk_weakref_release(arg);
	struct bk_range *range;
	int64_t e;

	if (r == NULL || !r->range.refreshing)
		return;
	range = &r->range;
	range->refreshing = false;
	if (status == BK_ENOLEDGER ||
	    (status == BK_OK && bk_reader_adopt_meta(r, m, version) != 0)) {
		finish(r, status == BK_OK ? BK_ENOMEM : status);
		return;
	}
	clamp(r);
	for (e = range->head; e < range->next; e++) {
		struct bk_fetch *f = slot(range, e);

		if (f->state == BK_FETCH_FAILED && range->only == NULL &&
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
	struct bk_range *range = &r->range;
	int64_t e;

	if (!range->active)
		return;
	for (e = range->head; e < range->next; e++)
		bk_fetch_tick(slot(range, e));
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
	struct bk_range *range = &r->range;
	size_t i, qw = (size_t)r->quorum.write_quorum;

	range->window =
	    o->window_entries != 0 ? o->window_entries : WINDOW_ENTRIES;
	range->window_bytes =
	    o->window_bytes != 0 ? o->window_bytes : WINDOW_BYTES;
	if ((uint64_t)(range->last - range->head) < range->window)
		range->window = (size_t)(range->last - range->head) + 1;
	range->estimate = range->window_bytes / 8 + 1;
	range->limit = (struct bk_aimd){range->window, range->window};
	if (o->bookie != NULL &&
	    (range->only = bk_reader_replica(r, o->bookie)) == NULL)
		return (BK_ENOMEM);
	range->ring = calloc(range->window, sizeof(*range->ring));
	range->requests = calloc(range->window * qw, sizeof(*range->requests));
	if (range->ring == NULL || range->requests == NULL)
		return (BK_ENOMEM);
	for (i = 0; i < range->window; i++) {
		range->ring[i].reader = r;
		range->ring[i].requests = range->requests + i * qw;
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
	struct bk_range *range = &r->range;

	assert(!range->active);
	*range = (struct bk_range){
	    .active = true,
	    .to_the_end = o->unconfirmed && last == INT64_MAX && !r->closed,
	    .head = first,
	    .next = first,
	    .last = last,
	    .refreshed = -1,
	    .keyring = o->keyring,
	    .each = each,
	    .done = done,
	    .arg = arg,
	};
	if (last == INT64_MAX && !range->to_the_end)
		range->last = r->lac;
	else if (last > r->lac && o->unconfirmed && r->closed)
		range->last = r->lac;
	else if (last < first || (last > r->lac && !o->unconfirmed))
		range->status = BK_EINVAL;
	if (first < 0)
		range->status = BK_EINVAL;
	if (range->status == BK_OK && range->last >= first)
		range->status = prepare(r, o);
	bk_reader_notify(r);
}

void
bk_reader_resume(struct bk_reader *r)
{
	r->range.paused = false;
	bk_reader_notify(r);
}
