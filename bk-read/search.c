/*
 * search.c - finds the ledgers and entries in a time window by binary search.
 *
 * Ledgers are compared by their creation times, which needs only metadata.
 * Within a ledger, the search then reads single entries for their timestamps,
 * without decrypting them.
 *
 * Timestamps never decrease within a ledger. If an entry is before the window,
 * so are all earlier entries, even those without a timestamp; the same holds
 * for the entries after the window. From one ledger to the next, timestamps can
 * decrease if a writer's clock is wrong. The search therefore looks at some
 * ledgers beyond each boundary that it finds.
 */
#include "bk-read/window.h"

#include "client/core/lost.h"
#include "meta/ledger/ledger_tree.h"

#include <sys/param.h>

/* A wrong clock can put the creation times of ledgers out of order, so the
 * search also examines this many ledgers beyond each end of the time window.
 * Keep the number in step with bk-read(1). */
#define MARGIN 8
/* While the search skips entries that have no timestamp, each step is this many
 * times longer than the previous step. */
#define STRIDE 8

/* A ledger's creation and closing times from its metadata, which bound the
 * timestamps of its entries. */
struct lifetime {
	struct reading *r;
	/* When the ledger was created, by the writer's clock if that was
	 * recorded, and otherwise by the metadata store's clock. */
	int64_t created;
	/* An estimate of when the ledger was closed, by the same clock as
	 * `created`, or INT64_MAX if it is open or the time is unknown. */
	int64_t closed;
	/* An upper bound on the timestamps of the entries: the later of
	 * `closed` and the metadata's modification time. Repairing or restoring
	 * the ledger can only make that time later, so it remains an upper
	 * bound. */
	int64_t latest;
};

static void
got_metadata(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	struct lifetime *life = arg;
	struct bk_ledger_meta m;

	bk_ledger_meta_init(&m);
	if (status == BK_OK)
		status = bk_ledger_meta_decode(reply->data, &m, NULL);
	if (status == BK_OK) {
		const struct bk_node_stat *stat = &reply->stat;

		life->created = m.has_ctime ? m.ctime_ms : stat->created_ms;
		if (m.state != BK_LEDGER_CLOSED || stat->modified_ms == 0 ||
		    __builtin_add_overflow(life->created,
			stat->modified_ms - stat->created_ms, &life->closed))
			life->closed = INT64_MAX;
		life->latest = MAX(life->closed, stat->modified_ms);
	}
	bk_ledger_meta_fini(&m);
	reading_done(life->r, status);
}

/* Reads a ledger's creation and closing times into *life. Returns BK_ENOLEDGER
 * if the ledger was deleted or its metadata is corrupt. That is not logged
 * here; walk.c reports such a ledger if it lies within the time window. */
static enum bk_status
read_lifetime(struct reading *r, int64_t ledger_id, struct lifetime *life)
{
	const struct bk_tree *tree = r->s->client.tree;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	*life = (struct lifetime){.r = r, .latest = INT64_MAX};
	if (bk_ledger_path(tree, ledger_id, path) != 0)
		return (BK_ENOLEDGER);
	do {
		bk_meta_get(tree->meta, path, BK_NO_WATCH, got_metadata, life);
		status = reading_wait(r);
	} while (reading_retry(r, status));
	return (status == BK_ENONODE || status == BK_EBADMETA ? BK_ENOLEDGER :
								status);
}

/* The functions below search the entries of r->reader. */

/* The state of a search for one boundary of the time window (--since or
 * --until) within a range of entries. */
struct scan {
	struct reading *r;
	const struct bk_runs *lost;
	/* Id of the entry at which the search starts: the first entry of the
	 * range in a forward search, and the last in a backward search. */
	int64_t origin;
	/* 1 to search forward from the start of the range, or -1 to search
	 * backward from its end. */
	int64_t direction;
};

enum side { OUTSIDE, INSIDE, UNKNOWN };

/* Reads the entry that is `distance` entries from s->origin, and sets *side by
 * comparing its timestamp with --since (in a forward search) or --until (in a
 * backward search). A missing or damaged entry yields UNKNOWN. That is not an
 * error here; it becomes one only if the entry has to be printed. */
static enum bk_status
classify(const struct scan *s, int64_t distance, enum side *side)
{
	struct reading *r = s->r;
	int64_t entry = s->origin + s->direction * distance;
	enum bk_status status;

	*side = UNKNOWN;
	if (bk_runs_contain(s->lost, entry))
		return (BK_OK);
	if ((status = reading_probe(r, entry)) != BK_OK)
		return (status == BK_ENOENTRY || bk_lost_is_damage(status) ?
			BK_OK :
			status);
	if (r->probed_time == BK_TIME_UNKNOWN)
		return (BK_OK);
	if (s->direction > 0)
		*side = r->probed_time < r->since ? OUTSIDE : INSIDE;
	else
		*side = r->probed_time >= r->o->until ? OUTSIDE : INSIDE;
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
			step *= STRIDE;
		} else {
			limit = *distance;
			step = 0;
		}
	}
	return (status);
}

/* Sets *outside to how many of the `n` entries that start at s->origin are
 * known to be outside the time window. `all_by_metadata` is true if the
 * ledger's creation and closing times put the whole ledger outside the window.
 * All `n` entries then count as outside if the last of them has no known
 * timestamp. */
static enum bk_status
count_outside(const struct scan *s, int64_t n, bool all_by_metadata,
    int64_t *outside)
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
	if (side == OUTSIDE || (side == UNKNOWN && all_by_metadata))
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

/*
 * Returns whether the metadata shows that ledger `i` was closed before the time
 * of --since. A ledger is closed before the next ledger is created, so the next
 * ledger's creation time also serves as a bound. That bound is ignored if it is
 * earlier than this ledger's creation time, because the next writer's clock was
 * then behind.
 */
static bool
ends_before_window(struct reading *r, const struct ledger_list *p, size_t i)
{
	struct lifetime life, next;

	if (read_lifetime(r, r->ledger_id, &life) != BK_OK)
		return (false);
	return (life.latest < r->since ||
	    (i + 1 < p->n &&
		read_lifetime(r, p->items[i + 1].ledger_id, &next) == BK_OK &&
		next.created >= life.created && next.created < r->since));
}

enum bk_status
search_entries(struct reading *r, const struct ledger_list *p, size_t i,
    int64_t first, struct span *span)
{
	const struct bk_ledger_meta *m = bk_reader_meta(r->reader);
	bool begins_within = m->has_ctime && m->ctime_ms >= r->since;
	bool begins_after = m->has_ctime && m->ctime_ms >= r->o->until;
	struct bk_runs lost = {NULL, 0, 0};
	enum bk_status status = bk_lost_read(m, &lost) == 0 ? BK_OK : BK_ENOMEM;
	int64_t last = -1, before = 0, after = 0;

	if (i + 1 == p->n && p->last_size >= 0)
		last = p->last_size - 1;
	else if (status == BK_OK)
		status = reading_last(r, &last);
	*span = (struct span){.first = MIN(first, last + 1), .end = last + 1};
	if (status == BK_OK && r->since != INT64_MIN && !begins_within)
		status = count_outside(&(struct scan){r, &lost, span->first, 1},
		    span->end - span->first, ends_before_window(r, p, i),
		    &before);
	span->first += before;
	if (status == BK_OK && r->o->until != INT64_MAX)
		status =
		    count_outside(&(struct scan){r, &lost, span->end - 1, -1},
			span->end - span->first, begins_after, &after);
	span->end -= after;
	span->cut = after > 0;
	bk_runs_fini(&lost);
	return (status);
}

/* The functions below search the ledgers of a named log. */

/* Sets *found to the index of the first ledger, from `low` on, that was created
 * at or after the time `ms`. It is p->n if there is none. */
static enum bk_status
bisect_ledgers(struct reading *r, const struct ledger_list *p, size_t low,
    int64_t ms, size_t *found)
{
	size_t high = p->n;
	struct lifetime life;

	while (low < high) {
		size_t middle = low + (high - low) / 2, i = middle;
		enum bk_status status;

		do
			status = read_lifetime(r, p->items[i].ledger_id, &life);
		while (status == BK_ENOLEDGER && ++i < high);
		if (status != BK_OK && status != BK_ENOLEDGER)
			return (status);
		if (status == BK_OK && life.created < ms)
			low = i + 1;
		else
			high = middle;
	}
	*found = low;
	return (BK_OK);
}

/* Returns whether ledger `i` has entries in the time window. It reads the
 * entries' timestamps, because the times in the metadata are misleading if the
 * writer's clock jumped. Returns false after a read error, because the metadata
 * suggests that the ledger is outside the window. */
static bool
overlaps_window(struct reading *r, const struct ledger_list *p, size_t i)
{
	struct span span;

	return (find_span(r, p, i, &span) == BK_OK && span.first < span.end);
}

static enum bk_status
find_first_ledger(struct reading *r, struct ledger_list *p)
{
	enum bk_status status = bisect_ledgers(r, p, 0, r->since, &p->first);
	struct lifetime life;
	size_t anchor;

	if (status != BK_OK || p->first == 0)
		return (status);
	/* Start at the last ledger that was created before the time of --since,
	 * because it may contain later entries. */
	anchor = --p->first;
	for (size_t i = anchor; i-- > 0 && anchor - i <= MARGIN;) {
		status = read_lifetime(r, p->items[i].ledger_id, &life);
		if (status == BK_ENOLEDGER)
			continue;
		if (status != BK_OK)
			return (status);
		if (life.created >= r->since)
			p->first = anchor = i > 0 ? i - 1 : 0;
		else if (life.closed >= r->since)
			p->first = i;
	}
	if (p->first > 0 && overlaps_window(r, p, p->first - 1))
		p->first--;
	return (BK_OK);
}

static enum bk_status
find_end_ledger(struct reading *r, struct ledger_list *p)
{
	enum bk_status status =
	    bisect_ledgers(r, p, p->first + 1, r->o->until, &p->end);
	struct lifetime life;

	if (status != BK_OK)
		return (status);
	for (size_t i = p->end + 1; i < p->n && i - p->end <= MARGIN; i++) {
		status = read_lifetime(r, p->items[i].ledger_id, &life);
		if (status != BK_OK && status != BK_ENOLEDGER)
			return (status);
		if (status == BK_OK && life.created < r->o->until)
			p->end = i + 1;
	}
	if (p->end < p->n && overlaps_window(r, p, p->end))
		p->end++;
	return (BK_OK);
}

enum bk_status
search_ledgers(struct reading *r, struct ledger_list *p)
{
	enum bk_status status = BK_OK;

	if (p->n > 1 && r->since != INT64_MIN)
		status = find_first_ledger(r, p);
	if (status == BK_OK && p->n > 1 && r->o->until != INT64_MAX)
		status = find_end_ledger(r, p);
	return (status);
}
