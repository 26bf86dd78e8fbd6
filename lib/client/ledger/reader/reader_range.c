/*
 * reader_range.c - reads a range of entries and delivers them in order.
 *
 * The entries come from the fetches that reader_window.c starts. Before a
 * failure is reported, the metadata is reread, because a repair may have moved
 * the entry to other bookies.
 *
 * A read that starts inside an encrypted batch finds a reference there. It then
 * goes back to the batch's carrier, decrypts it and returns to its first entry.
 */
#include "client/core/lost.h"
#include "client/ledger/reader/reader_impl.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#define OVERLOAD_TICKS ((uint32_t)(30 * BK_SECOND / BK_READER_TICK))

/* End the read. The callback may free the reader or start another read. */
static void
finish(struct bk_reader *r, enum bk_status status)
{
	bk_done_cb *done = r->range.done;
	void *arg = r->range.arg;

	if (r->prefetched > 0 || r->is_scout) {
		bk_reader_cancel(r);
		return;
	}
	bk_window_close(r, status == BK_OK);
	memset(&r->range, 0, sizeof(r->range));
	done(arg, status);
}

static bool
claims(const struct bk_fetch *f, int64_t entry_id)
{
	return (entry_id <= f->last &&
	    (f->lanes & bk_window_lane(&f->reader->window, entry_id)) != 0);
}

/* Return a fetch that is expected to supply the next entry, or NULL if there is
 * none. Prefer a fetch that has its response, and then one that has not failed.
 * Also free the fetches that are no longer needed. */
static struct bk_fetch *
find_source(struct bk_reader *r)
{
	struct bk_fetch *f, *next, *best = NULL;
	int64_t head = r->range.head;

	for (f = TAILQ_FIRST(&r->window.fetches);
	     f != NULL && f->entry_id <= head; f = next) {
		next = TAILQ_NEXT(f, link);
		if (f->last < head || f->lanes == 0) {
			bk_window_drop(f);
		} else if (f->state == BK_FETCH_FAILED && f->entry_id < head) {
			/* This fetch failed at an entry that another fetch has
			 * delivered since, so its error no longer matters. */
			bk_window_drop(f);
			r->window.stale = true;
		} else if (claims(f, head)) {
			if (f->state == BK_FETCH_READY)
				return (f);
			if (best == NULL || best->state == BK_FETCH_FAILED)
				best = f;
		}
	}
	return (best);
}

/* Find and verify the next entry. */
static enum bk_status
get_entry(struct bk_reader *r, struct bk_fetch *f, struct bk_batch_entry *e)
{
	const struct bk_batch_entry *found;
	enum bk_status status =
	    bk_read_unit_find(&f->unit, &r->zstd, r->range.head, &found);

	if (status != BK_OK)
		return (status);
	*e = *found;
	return (bk_batch_entry_verify(&r->digester, e, &r->scratch));
}

/* If the carrier of a batch was given up as lost, add the rest of the batch to
 * the lost entries in the reader's copy of the metadata, and return true. */
static bool
note_lost_batch(struct bk_reader *r, const struct bk_encrypted_span *span)
{
	struct bk_runs lost = {0};
	bool is_lost = bk_lost_read(&r->meta, &lost) == 0 &&
	    bk_runs_contain(&lost, span->first);

	if (is_lost && bk_runs_add(&lost, span->first, span->last) == 0)
		(void)bk_lost_write(&r->meta, &lost);
	bk_runs_fini(&lost);
	return (is_lost);
}

/* Go back to the carrier that `reference` names. Return false if the reference
 * must be forged, because this read has already seen its true carrier or has
 * failed to decrypt the named one. */
static bool
visit_carrier(struct bk_reader *r, struct bk_bytes reference)
{
	struct bk_range *range = &r->range;
	struct bk_encrypted_span span;

	if (!bk_encrypted_span_get(reference, &span) ||
	    range->head != range->first || span.first == range->carrier ||
	    range->visits++ > r->quorum.write_quorum)
		return (false);
	if (note_lost_batch(r, &span)) {
		range->status = BK_ENOENTRY;
		bk_reader_notify(r);
	} else {
		range->carrier = span.first;
		bk_window_seek(r, span.first);
	}
	return (true);
}

/* Decrypt the next entry. Return BK_ECANCELED if there is nothing to deliver,
 * because the read has moved to another entry or is ending. */
static enum bk_status
decrypt_entry(struct bk_reader *r, struct bk_batch_entry *e)
{
	struct bk_range *range = &r->range;
	enum bk_status status = bk_decryptor_open(&r->decryptor, range->keyring,
	    &r->zstd, range->encrypted_for, e);

	if (status == BK_ENOENTRY)
		return (visit_carrier(r, e->payload) ? BK_ECANCELED : BK_ESEAL);
	if (status != BK_OK || range->head >= range->first)
		return (status);
	bk_window_seek(r, range->first);
	return (BK_ECANCELED);
}

/* Handle a response that has no valid copy of the next entry to deliver. If the
 * fetch `f` requested exactly that entry, let it try its other replicas.
 * Otherwise `f` requested an earlier entry, and a bookie need not return the
 * later ones. In that case, stop expecting the entry from `f`, so that a new
 * fetch requests it. */
static void
entry_unusable(struct bk_reader *r, struct bk_fetch *f, enum bk_status status)
{
	if (f->entry_id == r->range.head && f->nrequests > 0) {
		bk_fetch_reject(f, status == BK_ENOENTRY ? BK_EDIGEST : status);
		return;
	}
	if (status != BK_ENOENTRY)
		bk_replica_failed(r, f->from);
	f->lanes &= ~bk_window_lane(&r->window, r->range.head);
	r->window.stale = true;
}

/* Replace `entry` with its successor in the decrypted batch. Return false unless
 * the `stored` form of that successor is a reference to the batch. */
static bool
resolve_next(struct bk_decryptor *d, const struct bk_batch_entry *stored,
    struct bk_read_entry *entry)
{
	const struct bk_batch_entry *e;

	if (!bk_decryptor_matches(d, stored->payload) ||
	    (e = bk_batch_next(&d->batch)) == NULL ||
	    e->header.entry_id != entry->entry_id)
		return (false);
	/* This is e->payload, whose copy in one piece would stall the CPU. */
	entry->payload.data = d->batch.payload - e->payload.len;
	entry->payload.len = e->payload.len;
	entry->time_ms = e->time_ms;
	entry->header.length = bk_length_with_overhead(&e->header);
	return (true);
}

/*
 * Deliver further entries from the batch that is being decoded, for as long as
 * they are consecutive, need no verification and, if encrypted, belong to the
 * batch that is already decrypted. Nearly all entries take this path, so it does
 * as little as possible for each.
 */
static void
deliver_run(struct bk_reader *r, const struct bk_fetch *f,
    struct bk_read_entry *entry)
{
	struct bk_range *range = &r->range;
	struct bk_batch_reader *b = f->unit.batch;
	int64_t last;

	if (b == NULL || b->header.digest != (int)r->digester.type ||
	    r->window.nlanes > 1)
		return;
	/* The next b->run_left entries have the same LAC and timestamp as
	 * `entry`, so those fields need no update. */
	last = MIN(MIN(f->last, range->last),
	    entry->entry_id + (int64_t)b->run_left);
	if (range->keyring != NULL)
		last = MIN(last, r->decryptor.batch.header.last);
	while (range->head <= last) {
		const struct bk_batch_entry *e = bk_batch_next(b);
		bool more;

		entry->entry_id = entry->header.entry_id = range->head;
		if (range->keyring == NULL) {
			entry->header.length = e->header.length;
			entry->payload.data += entry->payload.len;
			entry->payload.len = e->payload.len;
		} else if (!resolve_next(&r->decryptor, e, entry)) {
			return;
		}
		more = range->each(range->each_arg, entry);
		if (r->pins.freed)
			return;
		range->head++;
		if (!more) {
			range->paused = true;
			return;
		}
	}
}

/* Pass consecutive entries of a ready fetch to the application's callback.
 * Return false if the callback freed the reader. */
static bool
deliver(struct bk_reader *r, struct bk_fetch *f)
{
	struct bk_range *range = &r->range;
	struct bk_read_entry entry = {.bookie = f->from->id};
	struct bk_batch_entry e;
	enum bk_status status;
	bool more;

	bk_pin(&r->pins);
	do {
		status = get_entry(r, f, &e);
		if (status == BK_OK && range->keyring != NULL)
			status = decrypt_entry(r, &e);
		if (status != BK_OK) {
			if (status != BK_ECANCELED)
				entry_unusable(r, f, status);
			break;
		}
		entry.entry_id = range->head;
		entry.header = e.header;
		entry.payload = e.payload;
		entry.time_ms = e.time_ms;
		entry.batch = bk_read_unit_batch(&f->unit);
		if (entry.header.lac > r->lac)
			bk_reader_raise_lac(r, entry.header.lac);
		more = range->each(range->each_arg, &entry);
		if (r->pins.freed)
			break;
		range->paused = !more;
		range->head++;
		if (more)
			deliver_run(r, f, &entry);
	} while (!r->pins.freed && !range->paused &&
	    range->head <= range->last && claims(f, range->head));
	return (bk_unpin(&r->pins, r));
}

static void refresh_metadata(struct bk_reader *r);

/* Return whether the entry does not exist. Beyond the LAC, a bookie that is down
 * does not matter if so many others lack the entry that it cannot have been
 * acknowledged. */
static bool
is_absent(const struct bk_reader *r, const struct bk_fetch *f)
{
	struct bk_quorum q = bk_recovery_quorum(&r->meta);

	return (bk_status_is_absent(f->status) ||
	    ((f->status == BK_EUNREACHABLE || f->status == BK_ETIMEOUT) &&
		f->entry_id > r->lac &&
		bk_quorum_verdict(&q, 0, f->absent, f->absent) ==
		    BK_VERDICT_ABSENT));
}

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
	bool absent = is_absent(r, f);

	if (range->refreshed != f->entry_id)
		refresh_metadata(r);
	else if (range->to_the_end && f->entry_id > r->lac && absent)
		finish(r, BK_OK);
	else
		finish(r, absent ? BK_ENOENTRY : f->status);
}

/* If the ledger has been closed, make the current read end no later than the
 * ledger's last entry. */
static void
clamp(struct bk_reader *r)
{
	if (r->closed && r->range.last > r->lac)
		r->range.last = r->lac;
}

static bool
may_deliver(const struct bk_range *range)
{
	return (!range->paused && !range->refreshing &&
	    range->status == BK_OK && range->head <= range->last);
}

/* Deliver the results of a search for as long as they are at hand. Return false if the
 * callback freed the reader. */
static bool
deliver_results(struct bk_reader *r)
{
	struct bk_fetch *f;

	bk_search_ahead(r);
	bk_pin(&r->pins);
	while (!r->pins.freed && may_deliver(&r->range))
		if (!bk_search_skip(r) &&
		    ((f = find_source(r)) == NULL ||
			f->state != BK_FETCH_READY || !bk_search_deliver(r, f)))
			break;
	if (!bk_unpin(&r->pins, r))
		return (false);
	bk_search_ahead(r);
	return (true);
}

void
bk_range_advance(struct bk_reader *r)
{
	struct bk_range *range = &r->range;
	struct bk_fetch *f;

	clamp(r);
	for (;;) {
		if (range->sieve != NULL && !deliver_results(r))
			return;
		if (!may_deliver(range) || (f = find_source(r)) == NULL)
			break;
		if (f->state == BK_FETCH_FAILED && f->status == BK_ESEAL &&
		    range->head < range->first &&
		    range->refreshed == range->head) {
			/* The reference may have named a false carrier, so try
			 * its other replicas. */
			bk_window_seek(r, range->first);
			continue;
		}
		if (f->state == BK_FETCH_FAILED) {
			head_failed(r, f);
			return;
		}
		if (f->state != BK_FETCH_READY ||
		    bk_sieve_job_is_running(f->search))
			break;
		if (!deliver(r, f))
			return;
	}
	if (range->head > range->last) {
		if (!range->paused)
			finish(r, BK_OK);
	} else if (bk_window_fill(r) != 0) {
		finish(r, BK_ENOMEM);
	}
}

bool
bk_range_overloaded(struct bk_reader *r)
{
	struct bk_range *range = &r->range;

	bk_aimd_decrease(&r->window.limit);
	if (!range->stuck) {
		range->stuck = true;
		range->stuck_since = r->tick;
	}
	return (r->tick - range->stuck_since < OVERLOAD_TICKS);
}

/* Retry the failed fetches whose entries have replicas that they did not try. A new fetch
 * takes the place of one that is too small for all replicas. */
static void
retry_moved(struct bk_reader *r)
{
	struct bk_fetch *f, *next;

	TAILQ_FOREACH_SAFE(f, &r->window.fetches, link, next) {
		if (f->state != BK_FETCH_FAILED || !bk_fetch_moved(f))
			continue;
		if (f->capacity < r->quorum.write_quorum) {
			bk_window_drop(f);
			r->window.stale = true;
		} else {
			bk_fetch_restart(f);
		}
	}
}

static void
reread_metadata(void *arg)
{
	struct bk_reader *r = arg;
	struct bk_range *range = &r->range;
	enum bk_status status = bk_reader_refresh(r);

	if (bk_fiber_cancelled() || !range->refreshing)
		return;
	if (status == BK_ENOLEDGER || status == BK_ENOMEM) {
		range->status = status;
	} else {
		range->refreshing = false;
		if (range->only == NULL)
			retry_moved(r);
	}
	bk_reader_notify(r);
}

static void
refresh_metadata(struct bk_reader *r)
{
	r->range.refreshing = true;
	r->range.refreshed = r->range.head;
	if (bk_fiber_start(r->c->env, &r->refresher, reread_metadata, r) !=
	    BK_OK)
		finish(r, BK_ENOMEM);
}

void
bk_range_tick(struct bk_reader *r)
{
	struct bk_fetch *f;

	if (!r->range.active)
		return;
	TAILQ_FOREACH(f, &r->window.fetches, link)
		bk_fetch_tick(f);
	bk_reader_start_ticker(r);
	bk_range_notify(r);
}

void
bk_range_notify(struct bk_reader *r)
{
	if (!r->range.active)
		return;
	if (r->range.status != BK_OK)
		finish(r, r->range.status);
	else
		bk_range_advance(r);
}

int64_t
bk_encrypted_for(const struct bk_ledger_meta *m, int64_t ledger_id)
{
	int64_t origin = bk_ledger_meta_number(m, BK_ENCRYPT_LEDGER_KEY);

	return (origin >= 0 ? origin : ledger_id);
}

void
bk_reader_read(struct bk_reader *r, int64_t first, int64_t last,
    const struct bk_read_options *options, bk_entry_cb *each, bk_done_cb *done,
    void *arg)
{
	static const struct bk_read_options plain = {.unconfirmed = false};
	const struct bk_read_options *o = options != NULL ? options : &plain;
	struct bk_range *range = &r->range;
	bool continues = bk_scout_hand_over(r, o) ||
	    (r->prefetched > 0 && first == 0 && o->bookie == NULL);

	if (r->prefetched > 0 && !continues)
		bk_reader_cancel(r);
	assert(!range->active || continues);
	bk_prefetch_end(r);
	*range = (struct bk_range){
	    .active = true,
	    .to_the_end = o->unconfirmed && last == INT64_MAX && !r->closed,
	    .head = first,
	    .first = first,
	    .carrier = -1,
	    .last = last,
	    .refreshed = -1,
	    .keyring = o->keyring,
	    .total = o->total,
	    .encrypted_for = bk_encrypted_for(bk_reader_meta(r), r->ledger_id),
	    .each = each,
	    .each_arg = arg,
	    .done = done,
	    .arg = arg,
	};
	if (o->sieve != NULL)
		bk_search_begin(r, o->sieve);
	if (last == INT64_MAX && !range->to_the_end)
		range->last = r->lac;
	else if (last > r->lac && o->unconfirmed && r->closed)
		range->last = r->lac;
	else if (last < first || (last > r->lac && !o->unconfirmed))
		range->status = BK_EINVAL;
	if (first < 0)
		range->status = BK_EINVAL;
	if (o->bookie != NULL &&
	    (range->only = bk_reader_replica(r, o->bookie)) == NULL)
		range->status = BK_ENOMEM;
	if (continues)
		bk_window_continue(r, o);
	else if (range->status == BK_OK)
		bk_window_open(r, o);
	bk_reader_notify(r);
}

struct scan {
	bk_entry_cb *each;
	void *arg;
	struct bk_event ended;
	enum bk_status status;
};

static void
scan_ended(void *arg, enum bk_status status)
{
	struct scan *s = arg;

	s->status = status;
	bk_event_signal(&s->ended);
}

static bool
scan_entry(void *arg, const struct bk_read_entry *entry)
{
	struct scan *s = arg;

	if (s->each(s->arg, entry))
		return (true);
	scan_ended(s, BK_OK);
	return (false);
}

enum bk_status
bk_reader_scan(struct bk_reader *r, int64_t first, int64_t last,
    const struct bk_read_options *options, bk_entry_cb *each, void *arg)
{
	struct scan s = {.each = each, .arg = arg};
	enum bk_status status;

	bk_reader_read(r, first, last, options, scan_entry, scan_ended, &s);
	status = bk_event_wait(r->c->env, &s.ended, BK_FOREVER);
	if (r->range.active)
		bk_reader_cancel(r);
	return (status == BK_OK ? s.status : status);
}

void
bk_reader_resume(struct bk_reader *r)
{
	if (r->prefetched > 0)
		return;
	r->range.paused = false;
	bk_reader_notify(r);
}

void
bk_reader_cancel(struct bk_reader *r)
{
	bk_prefetch_discard(r);
	bk_window_close(r, false);
	memset(&r->range, 0, sizeof(r->range));
}
