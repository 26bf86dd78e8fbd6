/*
 * log_ranges_entries.c - finds the entries of one ledger in a time window by bisection.
 *
 * The search reads single entries for their timestamps, and decrypts them to get the
 * authenticated ones. Within a ledger of a named log, timestamps decrease by at most its
 * lag, which is usually zero. If an entry is more than that before the window, all earlier
 * entries are outside it, even those without a timestamp; the same holds after the window.
 * Any other ledger is read whole, unless its metadata gives the same guarantee. If the
 * window is after all far outliers of a ledger (outliers.h), they are treated like entries
 * without a timestamp, and only the lag of the others counts.
 */
#include "client/walk/log_ranges.h"

#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/outliers.h"
#include "client/ledger/parked.h"
#include "crypto/encrypt.h"

#include <sys/param.h>

/* While the search skips entries that have no timestamp, each step is this many times
 * longer than the previous step. */
#define UNTIMED_STRIDE 8

/* The state of a search for one boundary of the time window (`since` or
 * `until`) within a range of entries. */
struct scan {
	const struct bk_log_ranges *p;
	const struct bk_runs *lost;
	size_t index; /* Index of the ledger in `p`. */
	/* Id of the entry at which the search starts: the first entry of the
	 * range in a forward search, and the last in a backward search. */
	int64_t origin;
	/* 1 to search forward from the start of the range, or -1 to search
	 * backward from its end. */
	int64_t direction;
	/* The window, widened by the ledger's lag. */
	int64_t since, until;
	/* The times up to this are those of outliers. It is 0 if none are skipped. */
	int64_t outlier_ms;
};

enum side { OUTSIDE, INSIDE, UNKNOWN };

/* Reads the entry that is `distance` entries from s->origin, and sets *side by
 * comparing its timestamp with `since` (in a forward search) or `until` (in a
 * backward search). A missing or damaged entry yields UNKNOWN. That is not an
 * error here; it becomes one only if the entry has to be printed. */
static enum bk_status
classify(const struct scan *s, int64_t distance, enum side *side)
{
	const struct bk_log_ranges *p = s->p;
	int64_t entry = s->origin + s->direction * distance;
	enum bk_status status;

	*side = UNKNOWN;
	if (bk_runs_contain(s->lost, entry))
		return (BK_OK);
	if ((status = bk_walk_probe(p->walk, entry)) != BK_OK)
		return (status == BK_ENOENTRY || bk_lost_is_damage(status) ?
			BK_OK :
			status);
	if (p->walk->probed_time == BK_TIME_UNKNOWN ||
	    (s->outlier_ms > 0 && p->walk->probed_time <= s->outlier_ms))
		return (BK_OK);
	if (s->direction > 0)
		*side = p->walk->probed_time < s->since ? OUTSIDE : INSIDE;
	else
		*side = p->walk->probed_time >= s->until ? OUTSIDE : INSIDE;
	return (BK_OK);
}

/* Like classify(), but skips entries whose timestamp is unknown. It starts at
 * the entry that is *distance entries from s->origin, and moves away from
 * s->origin, first in growing steps and then by bisection. It stops at any
 * entry outside the time window, and before the distance reaches `limit`. On
 * return, *distance and *side describe the last entry examined. */
static enum bk_status
classify_near(const struct scan *s, int64_t *distance, int64_t limit,
    enum side *side)
{
	enum bk_status status = classify(s, *distance, side);
	int64_t untimed = *distance, step = 1;

	if (*side != UNKNOWN)
		return (status);
	while (status == BK_OK && *side != OUTSIDE && untimed + 1 < limit) {
		*distance = step > 0 ? MIN(untimed + step, limit - 1) :
				       untimed + (limit - untimed) / 2;
		status = classify(s, *distance, side);
		if (*side == UNKNOWN) {
			untimed = *distance;
			step *= UNTIMED_STRIDE;
		} else {
			limit = *distance;
			step = 0;
		}
	}
	return (status);
}

/* Returns whether the ledger's creation and closing times put all of it outside
 * the window. They decide only for entries without a timestamp. */
static bool
is_outside_by_metadata(const struct scan *s)
{
	const struct bk_ledger_meta *m = bk_reader_meta(s->p->walk->reader);

	if (s->outlier_ms > 0)
		return (false);
	if (s->direction > 0)
		return (bk_ranges_ends_before(s->p, s->index));
	return (m->has_ctime && !bk_ledger_has_line_times(m) &&
	    m->ctime_ms >= s->p->until);
}

/* Sets *outside to how many of the `n` entries that start at s->origin are
 * known to be outside the time window. */
static enum bk_status
count_outside(const struct scan *s, int64_t n, int64_t *outside)
{
	int64_t low = 0, high = n;
	enum bk_status status;
	enum side side;

	/* Most ledgers are entirely inside or outside the time window, so test
	 * the first and last entries before bisecting. */
	*outside = 0;
	if (n == 0)
		return (BK_OK);
	if ((status = classify(s, 0, &side)) != BK_OK || side == INSIDE ||
	    (status = classify(s, n - 1, &side)) != BK_OK)
		return (status);
	if (side == OUTSIDE || (side == UNKNOWN && is_outside_by_metadata(s)))
		low = n;
	while (low < high) {
		int64_t middle = low + (high - low) / 2, found = middle;

		if ((status = classify_near(s, &found, high, &side)) != BK_OK)
			return (status);
		if (side == OUTSIDE)
			low = found + 1;
		else
			high = middle;
	}
	*outside = low;
	return (BK_OK);
}

/* Narrows *span, which reaches the end of a ledger whose timestamps ascend or have a known lag. */
static enum bk_status
bisect_entries(struct scan s, struct bk_entry_span *span)
{
	enum bk_status status = BK_OK;
	int64_t before = 0, after = 0;
	const struct bk_ledger_meta *m = bk_reader_meta(s.p->walk->reader);
	int64_t lag_ms = bk_ledger_lag(m);
	bool is_lagged = lag_ms > 0;
	bool has_known_end = m->state == BK_LEDGER_CLOSED ||
	    (bk_parked_get(m, NULL) && s.p->last_size >= 0);
	/* The record of the outliers says nothing about entries that may still follow. */
	bool may_cut_later_entries = s.p->until != INT64_MAX && !has_known_end;
	/* The span may end before the ledger does. */
	int64_t entries =
	    m->state == BK_LEDGER_CLOSED ? m->last_entry + 1 : span->end;
	struct bk_outliers o;

	if (!may_cut_later_entries && bk_outliers_get(m, entries, &o) &&
	    o.lag_ms < lag_ms && bk_ranges_may_skip_outliers(s.p, o.max_ms)) {
		s.outlier_ms = o.max_ms;
		lag_ms = o.lag_ms;
	}
	s.since = MAX(s.p->since, INT64_MIN + lag_ms) - lag_ms;
	s.until = MIN(s.p->until, INT64_MAX - lag_ms) + lag_ms;
	s.origin = span->first;
	s.direction = 1;
	if (s.p->since != INT64_MIN)
		status = count_outside(&s, span->end - span->first, &before);
	span->first += before;
	s.origin = span->end - 1;
	s.direction = -1;
	if (status == BK_OK && s.p->until != INT64_MAX)
		status = count_outside(&s, span->end - span->first, &after);
	span->end -= after;
	span->cut = after > 0;
	span->is_mixed = is_lagged && span->first < span->end;
	return (status);
}

/* The state of reading all timestamps of a ledger. */
struct survey {
	const struct bk_log_ranges *p;
	struct bk_entry_span found;
};

static bool
survey_entry(void *arg, const struct bk_read_entry *e)
{
	struct survey *s = arg;
	bool known = e->time_ms != BK_TIME_UNKNOWN;

	if (known && e->time_ms < s->p->since) {
		if (s->found.first == e->entry_id)
			s->found.first = s->found.end = e->entry_id + 1;
	} else if (!known || e->time_ms < s->p->until) {
		s->found.end = e->entry_id + 1;
	}
	return (true);
}

/* Narrows *span, in a ledger whose timestamps may decrease. After a read error,
 * the span includes the unread entries, so that printing reports the error. If a
 * key is missing, the stored timestamps decide. */
static void
survey_entries(const struct bk_log_ranges *p, struct bk_entry_span *span)
{
	struct bk_read_options options = {.unconfirmed = true,
	    .bookie = p->walk->bookie};
	struct survey s = {p, {.first = span->first, .end = span->first}};
	enum bk_status status;

	if (p->walk->is_early) {
		(void)p->walk->ops->retry(p->walk->arg, BK_EUNDECIDED);
		return;
	}
	if (bk_ledger_meta_custom(bk_reader_meta(p->walk->reader),
		BK_ENCRYPT_MARK) != NULL)
		options.keyring = p->walk->keyring;
	bk_walk_announce(p->walk, true);
	status = bk_reader_scan(p->walk->reader, span->first, span->end - 1,
	    &options, survey_entry, &s);
	if (status == BK_ENOKEY) {
		options.keyring = NULL;
		s.found.first = s.found.end = span->first;
		status = bk_reader_scan(p->walk->reader, span->first,
		    span->end - 1, &options, survey_entry, &s);
	}
	if (status != BK_OK)
		s.found.end = span->end;
	bk_walk_announce(p->walk, false);
	s.found.cut = s.found.end < span->end;
	*span = s.found;
}

/* Returns whether the entries of p->walk->reader must be read one by one. If the last
 * entry has no timestamp, the writer stores none, and reading is useless. */
static bool
needs_survey(const struct bk_log_ranges *p, const struct bk_entry_span *span)
{
	const struct bk_ledger_meta *m = bk_reader_meta(p->walk->reader);

	return (!bk_ledger_times_ascend(m) && !bk_ledger_is_lagged(m) &&
	    span->first < span->end &&
	    (bk_walk_probe(p->walk, span->end - 1) != BK_OK ||
		p->walk->probed_time != BK_TIME_UNKNOWN));
}

enum bk_status
bk_ranges_search(const struct bk_log_ranges *p, size_t i, int64_t first,
    struct bk_entry_span *span)
{
	const struct bk_ledger_meta *m = bk_reader_meta(p->walk->reader);
	struct bk_runs lost = {0};
	enum bk_status status = bk_lost_read(m, &lost) == 0 ? BK_OK : BK_ENOMEM;
	struct bk_ledger_times t;
	int64_t last = -1;

	if (i + 1 == p->n && p->last_size >= 0)
		last = p->last_size - 1;
	else if (status == BK_OK)
		status = bk_walk_last(p->walk, &last);
	*span = (struct bk_entry_span){.first = MIN(first, last + 1),
	    .end = last + 1};
	if (status == BK_OK &&
	    (p->since != INT64_MIN || p->until != INT64_MAX) &&
	    (!bk_ledger_times_get(m, &t) || t.min_ms < p->since ||
		t.max_ms >= p->until)) {
		if (needs_survey(p, span))
			survey_entries(p, span);
		else
			status =
			    bisect_entries((struct scan){p, &lost, .index = i},
				span);
	}
	bk_runs_fini(&lost);
	return (status);
}
