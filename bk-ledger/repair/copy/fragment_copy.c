/*
 * fragment_copy.c - copies the missing replicas of a fragment.
 *
 * The missing entries are copied in order. fragment_copy_read.c reads each
 * entry from a replica, and fragment_copy_write.c writes it to the target
 * bookies. If the targets need all entries of a compressed batch, the batch is
 * forwarded without being compressed again.
 */
#include "bk-ledger/repair/copy/fragment_copy_impl.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

/* If the copy has been slower than its rate limit, it may briefly exceed the
 * limit to make up at most this much lost time. This compensates for timers
 * that fire late. */
#define RATE_CREDIT (10 * BK_MS)
/* How often a waiting copy looks for a faster source, and for room in the budget. */
#define CHECK_INTERVAL (250 * BK_MS)

void
copy_continue(struct fragment_copy *p)
{
	bk_event_signal(&p->progress);
}

void
copy_fail(struct fragment_copy *p, enum bk_status status)
{
	if (p->failure == BK_OK)
		p->failure = status;
	copy_continue(p);
}

/* Return the entries that the target bookie for this ensemble position lacks.
 * Return NULL if it needs every entry that belongs at this position. */
static const struct bk_runs *
missing_at(const struct fragment_copy *p, int position)
{
	const struct member_check *m = &p->config.fragment->members[position];

	return (
	    p->targets[position].replacement || m->all ? NULL : &m->missing);
}

/* Return the lowest entry id, at or above `from`, that must be copied to the
 * target bookie for this ensemble position. If there is none, return a number
 * above the fragment's last entry id. */
static int64_t
next_needed_at(const struct fragment_copy *p, int position, int64_t from)
{
	const struct bk_runs *missing = missing_at(p, position);
	int64_t entry;

	do {
		if (missing != NULL && (from = bk_runs_next(missing, from)) < 0)
			return (INT64_MAX);
		entry = from;
		from = bk_quorum_first_on(p->quorum, position, entry,
		    p->config.fragment->last);
	} while (from > entry);
	return (from >= 0 ? from : INT64_MAX);
}

int64_t
copy_next_needed(const struct fragment_copy *p, int64_t from)
{
	for (;;) {
		int64_t entry = INT64_MAX;

		for (uint64_t m = p->target_mask; m != 0; m &= m - 1) {
			int64_t e = next_needed_at(p, __builtin_ctzll(m), from);

			entry = MIN(entry, e);
		}
		if (entry > p->config.fragment->last)
			return (-1);
		from = bk_runs_skip(&p->config.checked->lost, entry);
		if (from == entry)
			return (entry);
	}
}

/* Return a bit mask of the ensemble positions whose target bookies need at
 * least one of the entries from `first` to `last`. */
static uint64_t
targets_of(const struct fragment_copy *p, int64_t first, int64_t last)
{
	uint64_t positions = 0;

	for (uint64_t m = p->target_mask; m != 0; m &= m - 1)
		if (next_needed_at(p, __builtin_ctzll(m), first) <= last)
			positions |= UINT64_C(1) << __builtin_ctzll(m);
	return (positions);
}

/* Return whether the batch with header `h` can be sent unchanged to each target
 * bookie in the bit mask `positions`. Within the batch's range of entry ids,
 * each target must need exactly the entries that the batch contains. */
static bool
needs_whole_batch(const struct fragment_copy *p, uint64_t positions,
    const struct bk_batch_header *h)
{
	int64_t lost = bk_runs_next(&p->config.checked->lost, h->first);

	if (p->quorum->write_quorum < p->quorum->ensemble_size ||
	    h->last - h->first + 1 != h->count ||
	    h->last > p->config.fragment->last ||
	    (lost >= 0 && lost <= h->last))
		return (false);
	for (uint64_t m = positions; m != 0; m &= m - 1) {
		const struct bk_runs *missing =
		    missing_at(p, __builtin_ctzll(m));

		if (missing != NULL &&
		    !bk_runs_cover(missing, h->first, h->last))
			return (false);
	}
	return (true);
}

/* Enforce the rate limit. Delay the next read by the time that it takes, at
 * that rate, to write `bytes` to each target bookie in the bit mask
 * `positions`. */
static void
pace(struct fragment_copy *p, uint64_t positions, int64_t bytes)
{
	int64_t earliest, *shared = p->config.rate_clock;

	if (p->config.rate == 0)
		return;
	earliest = bk_now(p->env) - RATE_CREDIT;
	if (shared != NULL)
		earliest = MAX(earliest, *shared);
	p->resume_at = MAX(p->resume_at, earliest) +
	    (int64_t)((double)bytes * __builtin_popcountll(positions) *
		(double)BK_SECOND / (double)p->config.rate);
	if (shared != NULL)
		*shared = p->resume_at;
}

/* If entry p->next starts a compressed batch that the target bookies can take
 * unchanged, verify the batch, write it to them and return true. An
 * uncompressed batch, which holds entries that the source bookie has not
 * flushed yet, is never forwarded. Its entries are instead merged into new
 * batches and compressed. */
static bool
forward_batch(struct fragment_copy *p, struct bk_scan *scan)
{
	const struct bk_scan_result *r = bk_scan_get(scan, p->next);
	const struct bk_batch_header *h = r->batch;
	uint64_t positions;
	int64_t bytes = 0;

	assert(p->next <= p->config.fragment->last);
	if (h == NULL || h->first != p->next || !h->compressed)
		return (false);
	positions = targets_of(p, h->first, h->last);
	if (!needs_whole_batch(p, positions, h))
		return (false);
	for (int64_t entry = h->first; entry <= h->last; entry++) {
		if ((r = bk_scan_get(scan, entry))->status != BK_OK)
			return (false);
		bytes += copy_entry_size(p, r);
	}
	if (bytes > copy_batch_limit(p))
		return (false);
	copy_write_batch(p, positions, r, bytes);
	pace(p, positions, bytes);
	p->next = h->last;
	return (true);
}

/* Start copying entry p->next, or the whole batch that begins with it. Return
 * false if the copy must wait before it can continue. */
static bool
copy_next(struct fragment_copy *p)
{
	struct bk_scan *scan;

	if (!copy_read(p, &scan))
		return (false);
	if (scan != NULL)
		p->gap = 0;
	else
		copy_skip_gap(p);
	if (scan != NULL && !forward_batch(p, scan)) {
		const struct bk_scan_result *r = bk_scan_get(scan, p->next);
		uint64_t positions = targets_of(p, p->next, p->next);

		copy_write_entry(p, positions, r);
		pace(p, positions, copy_entry_size(p, r));
	}
	p->next++;
	return (true);
}

/* Start as many reads and writes as possible. Return false if none is left to
 * start. Set *pause to the time after which to call it again. */
static bool
start_more(struct fragment_copy *p, int64_t *pause)
{
	int64_t entry, delay;

	*pause = CHECK_INTERVAL;
	while (p->failure == BK_OK &&
	    (entry = copy_next_needed(p, p->next)) >= 0) {
		p->result->next = p->next = entry;
		if (!copy_may_write(p))
			return (true);
		delay = p->resume_at != 0 ? p->resume_at - bk_now(p->env) : 0;
		if (delay > 0)
			*pause = delay;
		if (delay > 0 || !copy_next(p))
			return (true);
	}
	if (p->failure == BK_OK)
		p->result->next = p->next = p->config.fragment->last + 1;
	copy_sources_fini(p);
	if (p->result->target == NULL)
		copy_flush(p);
	return (false);
}

static enum bk_status
copy_all(struct fragment_copy *p)
{
	enum bk_status status;
	int64_t pause;

	copy_drop_known_slow(p);
	while (start_more(p, &pause) || p->nwrites > 0) {
		status = bk_event_wait(p->env, &p->progress, pause);
		if (status == BK_ETIMEOUT)
			status = bk_fiber_check(p->env);
		if (status != BK_OK)
			return (status);
		copy_drop_slow(p);
	}
	copy_write_lac(p);
	return (p->failure != BK_OK ? p->failure : p->skipped);
}

enum bk_status
fragment_copy_run(const struct fragment_copy_config *config,
    struct fragment_copy_result *result)
{
	struct fragment_copy *p = xcalloc(1, sizeof(*p));
	enum bk_status status = BK_ENOMEM;

	*result = (struct fragment_copy_result){.next = config->fragment->first,
	    .entry = -1};
	p->config = *config;
	p->quorum = &config->checked->quorum;
	p->env = config->c->env;
	p->next = result->next;
	p->result = result;
	if (config->rate_clock != NULL)
		p->resume_at = *config->rate_clock;
	copy_sources_init(p);
	if (copy_targets_init(p) == 0)
		status = copy_all(p);
	copy_sources_fini(p);
	copy_targets_fini(p);
	free(p);
	return (status);
}
