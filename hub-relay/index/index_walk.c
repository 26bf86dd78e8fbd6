/*
 * index_walk.c - finds the log positions of a topic's messages, in ascending
 * order.
 *
 * Each finished segment links to the previous segment that has messages of the
 * topic. A walk follows these links backwards until it reaches its starting id,
 * and remembers the segment numbers. It then reports those segments oldest
 * first, and finally the open segment. Segments that are finished in the
 * meantime are handled in the same way.
 *
 * Following every link takes time in proportion to the backlog. After a few
 * links, the walk therefore also probes segments much further back. To probe a
 * segment is to read its index record without having followed a link to it. If
 * a probed segment has messages of the topic, the walk continues from there,
 * and returns to the skipped links only when it needs their messages.
 *
 * A segment whose record is lost is scanned instead. Its link is lost too, so
 * the walk searches the older segments one by one until it finds the topic
 * again.
 */
#include "base/xalloc.h"
#include "hub-relay/index/index_impl.h"
#include "hub-relay/index/segment.h"
#include "hub-relay/persistence/copy_table.h"

#include <stdlib.h>

/*
 * Number of links to previous segments that a walk follows one by one before it
 * starts to probe, that is, to jump further back.
 */
#define LINKS_BEFORE_PROBE 4
/* A probe (a jump back in the search) must skip at least this many segments. */
#define PROBE_DISTANCE_MIN 2

/* A segment whose messages are yet to be returned. */
struct pending_segment {
	uint32_t number;
	/* The previous segment that has messages of the topic, or 0 if it is
	 * unknown. */
	uint32_t before;
};

struct index_walk {
	struct index *ix;
	TAILQ_ENTRY(index_walk) entry;
	/* The walk is in the queue ix->due, waiting for the event loop to
	 * advance it. */
	bool due;
	uint32_t topic;
	uint64_t from;
	/* Set by index_walk_limit(). If a segment's index record is lost, the
	 * walk reads its entries and ignores message ids below this value. */
	uint64_t limit;
	/* Last segment whose messages were passed to the callback. */
	uint32_t done;
	/* The next segment to read in the backward search for message id
	 * `from`, or 0 if no such search is running. */
	uint32_t back;
	/* Stack of segments whose messages are yet to be returned, oldest on
	 * top. */
	struct pending_segment *pending;
	size_t npending;
	/*
	 * True if the search may jump back over segments ("probe"). Topic
	 * numbers are reused, so a jump may land on messages of a removed topic
	 * that had the same number. The walk can recognize such messages only
	 * because their ids are below its starting id `from`. A walk that
	 * started at id 0 must therefore not jump.
	 */
	bool may_probe;
	/* How many links from a segment to the topic's previous segment the
	 * walk has followed. At LINKS_BEFORE_PROBE, counting stops and the walk
	 * may start to jump further back. */
	unsigned links;
	/* How many jumps in a row missed the topic. Each miss halves the
	 * distance of the next jump back. */
	unsigned misses;
	/*
	 * If the backward search reached segment `back` by a jump, this is the
	 * segment to continue with if `back` has no message of the topic.
	 * Otherwise it is 0.
	 */
	uint32_t fallback;
	struct log_read *read;
	/* Number of the segment whose index record is being read. */
	uint32_t reading;
	struct index_scan scan;
	/* True while older segments are checked one by one for the topic,
	 * because the index record with the link to its previous segment is
	 * lost. Segment `back` may then have no message of the topic. */
	bool searching;
	struct index_hit *hits;
	size_t nhits, hits_size;
	index_walk_cb *cb;
	void *arg;
};

static void advance(struct index_walk *w);

/* Call the walk's callback. This must be the last step, because it may free the
 * walk. */
static void
complete(struct index_walk *w, enum bk_status status)
{
	size_t n = status == BK_OK ? w->nhits : 0;

	if (n > 0)
		w->from = w->hits[n - 1].last + 1;
	w->cb(w->arg, status, w->hits, n);
}

static void
add_hit(struct index_walk *w, const struct index_hit *hit)
{
	XARRAY_RESERVE(w->hits, w->hits_size, w->nhits + 1);
	w->hits[w->nhits++] = *hit;
}

/* Functions that find messages in the finished segments. */

static void
push_pending(struct index_walk *w, uint32_t before)
{
	XARRAY_GROW(w->pending, w->npending);
	w->pending[w->npending++] =
	    (struct pending_segment){w->reading, before};
}

/*
 * Choose the next segment to read in the backward search. For the first
 * LINKS_BEFORE_PROBE steps, this is `before`, the previous segment with
 * messages of the topic. After that, jump from `before` halfway to the oldest
 * unsearched segment. Each jump that does not find the topic halves the
 * distance of the next jump.
 */
static void
step_back(struct index_walk *w, uint32_t before)
{
	uint32_t low = w->done >= w->ix->first ? w->done + 1 : w->ix->first;
	uint32_t distance = before > low ? (before - low) / 2 >> w->misses : 0;

	w->back = before;
	if (w->links < LINKS_BEFORE_PROBE) {
		w->links++;
	} else if (!w->may_probe || distance < PROBE_DISTANCE_MIN) {
		w->misses = 0;
	} else if (index_segment(w->ix, before - distance).pos.ledger == 0) {
		w->misses++;
	} else {
		w->fallback = before;
		w->back = before - distance;
	}
}

static void
deliver_hits(struct index_walk *w)
{
	if (w->nhits > 0)
		complete(w, BK_OK);
	else
		advance(w);
}

static void
collect_row(struct index_walk *w, struct segment_row *row)
{
	w->done = w->reading;
	w->nhits = 0;
	while (segment_next(row))
		if (row->hit.last >= w->from)
			add_hit(w, &row->hit);
	deliver_hits(w);
}

/* Return true if the backward search can stop at this segment, because older
 * segments hold no message that the walk needs. */
static bool
far_enough(const struct index_walk *w, struct segment_row row)
{
	return (row.before <= w->done ||
	    (segment_next(&row) && row.hit.first <= w->from));
}

/* End the backward search through the index segments. The walk will not visit
 * segment `number` or an older one again. */
static void
skip_through(struct index_walk *w, uint32_t number)
{
	w->done = number;
	w->back = 0;
}

static void
on_scanned_record(void *arg, const struct record *r,
    struct bk_shard_position pos)
{
	struct index_walk *w = arg;

	if (r->type != REC_MSG || r->topic != w->topic || r->id < w->from)
		return;
	if (w->nhits == 0 || pos_compare(w->hits[w->nhits - 1].pos, pos) != 0) {
		add_hit(w, &(struct index_hit){pos, r->id, r->id});
		return;
	}
	w->hits[w->nhits - 1].last = r->id;
}

static void
search_older(struct index_walk *w)
{
	w->back = w->reading - 1 > w->done ? w->reading - 1 : 0;
	w->searching = w->back != 0;
	advance(w);
}

static void
on_scanned(void *arg, enum bk_status status)
{
	struct index_walk *w = arg;

	if (status != BK_OK) {
		complete(w, status);
	} else if (w->back == 0 ||
	    (w->nhits > 0 && w->hits[0].first <= w->from)) {
		skip_through(w, w->reading);
		deliver_hits(w);
	} else {
		push_pending(w, 0);
		search_older(w);
	}
}

static void
on_record(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct index_walk *w = arg;
	struct segment_row row;
	struct segment s;
	bool searching = w->searching;
	uint32_t fallback = w->fallback;
	bool found = status == BK_OK &&
	    segment_in_entry(entry, w->reading, &s) &&
	    segment_find(&s, w->topic, &row);

	w->read = NULL;
	w->searching = false;
	w->fallback = 0;
	if (fallback != 0)
		w->misses = found ? 0 : w->misses + 1;
	if (fallback != 0 && !found) {
		w->back = fallback;
		advance(w);
	} else if (status == LOG_LOST) {
		if (w->from < w->limit)
			w->from = w->limit;
		w->nhits = 0;
		w->scan = (struct index_scan){.each = on_scanned_record,
		    .done = on_scanned,
		    .arg = w};
		index_scan(w->ix, w->reading, &w->scan);
	} else if (status != BK_OK && status != BK_ENOENTRY) {
		complete(w, status);
	} else if (!found && searching) {
		search_older(w);
	} else if (!found) {
		/* This segment's index no longer lists the topic, because its
		 * messages were freed. A topic's oldest messages are freed
		 * first, so the search can skip all older segments too. */
		skip_through(w, w->reading);
		advance(w);
	} else if (w->back == 0 || far_enough(w, row)) {
		w->back = 0;
		collect_row(w, &row);
	} else {
		push_pending(w, row.before);
		step_back(w, row.before);
		advance(w);
	}
}

/* Start reading the next segment's index record. Return false if there is
 * none. */
static bool
read_next(struct index_walk *w)
{
	struct bk_shard_position pos;
	uint32_t number;

	while (w->back != 0 || w->npending > 0) {
		if (w->back == 0 &&
		    w->pending[w->npending - 1].before > w->done)
			step_back(w, w->pending[w->npending - 1].before);
		number =
		    w->back != 0 ? w->back : w->pending[--w->npending].number;
		pos = index_segment(w->ix, number).pos;
		if (pos.ledger == 0 &&
		    (!w->searching || number < w->ix->first)) {
			w->searching = false;
			skip_through(w, number);
			continue;
		}
		w->reading = number;
		w->read = log_read(w->ix->log, pos, on_record, w);
		return (true);
	}
	return (false);
}

/* Functions that find messages in the in-memory index. */

static void
collect_open(struct index_walk *w)
{
	struct index *ix = w->ix;
	const struct item *item;
	struct index_hit hit;

	w->nhits = 0;
	for (uint32_t i = topics_at(ix->topics, w->topic)->recent; i != 0;
	     i = item->before) {
		item = &ix->items[i - 1];
		hit = (struct index_hit){item->pos, item->first,
		    item->first + item->more};
		if (hit.last < w->from)
			break;
		add_hit(w, &hit);
	}
	for (size_t i = 0; i < w->nhits / 2; i++) {
		hit = w->hits[i];
		w->hits[i] = w->hits[w->nhits - 1 - i];
		w->hits[w->nhits - 1 - i] = hit;
	}
	complete(w, w->nhits > 0 ? BK_OK : BK_ENOENTRY);
}

/* Return true if the in-memory index contains the next message that the walk
 * needs, so that the walk does not have to read an index record from the
 * log. */
static bool
open_suffices(const struct index_walk *w, uint32_t recent)
{
	const struct item *item;

	for (uint32_t i = recent; i != 0; i = item->before) {
		item = &w->ix->items[i - 1];
		if (item->first <= w->from)
			return (true);
	}
	return (false);
}

static void
advance(struct index_walk *w)
{
	const struct topic *t;

	if (!topics_has(w->ix->topics, w->topic) ||
	    (t = topics_at(w->ix->topics, w->topic))->last < w->from) {
		complete(w, BK_ENOENTRY);
		return;
	}
	if (w->back == 0 && w->npending == 0 && t->segment > w->done &&
	    !open_suffices(w, t->recent))
		w->back = t->segment;
	if (!read_next(w))
		collect_open(w);
}

/* Advance the walks that are queued now. A walk that a callback queues during
 * this call waits for the next loop iteration. */
void
index_walks_run(void *arg)
{
	struct index *ix = arg;
	struct index_walk *w, *last = TAILQ_LAST(&ix->due, walk_queue);
	bool more = last != NULL;

	while (more && (w = TAILQ_FIRST(&ix->due)) != NULL) {
		more = w != last;
		TAILQ_REMOVE(&ix->due, w, entry);
		w->due = false;
		advance(w);
	}
}

struct index_walk *
index_walk_new(struct index *ix, uint32_t topic, uint64_t from)
{
	struct index_walk *w = xcalloc(1, sizeof(*w));

	w->ix = ix;
	w->topic = topic;
	w->from = from;
	w->may_probe = from != 0;
	return (w);
}

void
index_walk_limit(struct index_walk *w, uint64_t id)
{
	w->limit = id;
}

void
index_walk_next(struct index_walk *w, index_walk_cb *cb, void *arg)
{
	w->cb = cb;
	w->arg = arg;
	w->due = true;
	TAILQ_INSERT_TAIL(&w->ix->due, w, entry);
	log_env(w->ix->log)->ops->timer_set(w->ix->walk_timer, 0);
}

void
index_walk_free(struct index_walk *w)
{
	if (w == NULL)
		return;
	if (w->due)
		TAILQ_REMOVE(&w->ix->due, w, entry);
	log_read_cancel(w->read);
	log_read_cancel(w->scan.read);
	free(w->pending);
	free(w->hits);
	free(w);
}
