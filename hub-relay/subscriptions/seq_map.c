/*
 * seq_map.c - stores a producer's sequence numbers as runs of consecutive
 * numbers. The newest run is in the struct itself, and the older runs are in a
 * sorted array.
 */
#include "hub-relay/subscriptions/seq_map.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"
#include "hub-relay/subscriptions/producers.h"

#include <stdlib.h>
#include <string.h>

#define RUNS_MIN 4

struct run {
	uint64_t first, id;
	uint32_t count;
};

/* A producer's ranges of consecutive sequence numbers, except the newest range.
 * runs[start] to runs[end - 1] are in use, in ascending order. */
struct older_runs {
	uint32_t start, end, cap;
	struct run runs[];
};

void
seq_map_init(struct seq_map *n, uint64_t first, uint64_t id, uint32_t count)
{
	*n = (struct seq_map){.first = first, .id = id, .count = count};
}

void
seq_map_fini(struct seq_map *n)
{
	free(n->older);
	n->older = NULL;
}

static struct run
newest(const struct seq_map *n)
{
	return ((struct run){n->first, n->id, n->count});
}

static uint64_t
last_of(struct run r)
{
	return (r.first + (r.count - 1));
}

/* Return true if a sequence number is too old to be remembered. */
static bool
is_outside_window(const struct seq_map *n, uint64_t number)
{
	uint64_t last = last_of(newest(n));

	return (number < last && last - number >= DEDUP_WINDOW);
}

/* Return the index of the first range of sequence numbers in `o` that ends at
 * or after `number`. */
static uint32_t
older_index(const struct older_runs *o, uint64_t number)
{
	return (
	    BK_LOWER_BOUND(i, o->start, o->end, last_of(o->runs[i]) < number));
}

bool
seq_map_seen(const struct seq_map *n, uint64_t number, uint64_t *id)
{
	const struct older_runs *o = n->older;
	struct run r = newest(n);
	uint32_t i;

	if (number < r.first && o != NULL) {
		i = older_index(o, number);
		if (i < o->end)
			r = o->runs[i];
	}
	if (number >= r.first && number <= last_of(r)) {
		*id = r.id + (number - r.first);
		return (true);
	}
	*id = 0;
	return (is_outside_window(n, number));
}

void
seq_map_trim(struct seq_map *n)
{
	struct older_runs *o = n->older;

	if (o == NULL)
		return;
	while (o->start < o->end &&
	    is_outside_window(n, last_of(o->runs[o->start])))
		o->start++;
	if (o->start == o->end)
		seq_map_fini(n);
}

/* Make room for one more element at the end of n->older. */
static void
reserve_older(struct seq_map *n)
{
	struct older_runs *o = n->older;
	uint32_t cap = o == NULL ? RUNS_MIN : o->cap * 2;

	if (o != NULL && o->end < o->cap)
		return;
	if (o != NULL && o->start >= o->cap / 2) {
		memmove(o->runs, o->runs + o->start,
		    (o->end - o->start) * sizeof(*o->runs));
		o->end -= o->start;
		o->start = 0;
		return;
	}
	o = xrealloc(n->older, sizeof(*o) + cap * sizeof(*o->runs));
	if (n->older == NULL)
		o->start = o->end = 0;
	o->cap = cap;
	n->older = o;
}

/* Insert a range of consecutive sequence numbers into the sorted array
 * n->older. The range usually belongs at the end. */
static void
add_older(struct seq_map *n, struct run r)
{
	struct older_runs *o;
	uint32_t i;

	seq_map_trim(n);
	reserve_older(n);
	o = n->older;
	i = older_index(o, r.first);
	memmove(&o->runs[i + 1], &o->runs[i], (o->end - i) * sizeof(*o->runs));
	o->runs[i] = r;
	o->end++;
}

/* Add a run of sequence numbers that are higher than all numbers in the map. */
static void
add_newest(struct seq_map *n, struct run r)
{
	add_older(n, newest(n));
	n->first = r.first;
	n->id = r.id;
	n->count = r.count;
}

uint64_t
seq_map_last(const struct seq_map *n)
{
	return (last_of(newest(n)));
}

void
seq_map_add(struct seq_map *n, uint64_t number, uint64_t id, uint32_t count)
{
	struct run r = {number, id, count};

	if (number < n->first) {
		add_older(n, r);
		return;
	}
	if (number - n->first != n->count || id - n->id != n->count ||
	    n->count > UINT32_MAX - count) {
		add_newest(n, r);
		return;
	}
	n->count += count;
}

/*
 * Encode `r`, a run of consecutive sequence numbers and message ids, relative
 * to the previous run *before. Then set *before to `r`. The encoding is three
 * varints:
 *
 * - the run's first sequence number minus the previous run's last one
 * - the run's first message id minus the previous run's last one, minus 1
 * - the run's length
 */

static void
put_run(struct bk_buf *out, struct run *before, struct run r)
{
	uint64_t gap = r.first - last_of(*before);
	uint64_t jump = r.id - before->id - before->count;

	*before = r;
	xbuf_put_varint(out, gap);
	xbuf_put_varint(out, jump);
	xbuf_put_varint(out, r.count);
}

/* Sequence numbers are encoded as ranges of consecutive numbers (runs), each
 * relative to the previous range. The first range has no predecessor, so this
 * constant takes its place. */
static const struct run initial_run = {.count = 1};

void
seq_map_put(const struct seq_map *n, struct bk_buf *out)
{
	const struct older_runs *o = n->older;
	struct run before = initial_run;
	uint32_t i;

	for (i = o == NULL ? 0 : o->start; o != NULL && i < o->end; i++)
		put_run(out, &before, o->runs[i]);
	put_run(out, &before, newest(n));
}

/* Decode a run. Return false if it is malformed or overlaps the previous
 * run. */
static bool
get_run(struct bk_cursor *c, struct run *before, bool is_first)
{
	uint64_t gap = bk_cursor_varint(c), jump = bk_cursor_varint(c);
	uint64_t count = bk_cursor_varint(c), last = last_of(*before);
	struct run r = {
	    .first = last + gap,
	    .id = before->id + before->count + jump,
	    .count = (uint32_t)count,
	};

	*before = r;
	return (!c->failed && count > 0 && count <= UINT32_MAX &&
	    (gap > 0 || is_first) && r.first >= last && last_of(r) >= r.first);
}

enum bk_status
seq_map_get(struct seq_map *n, struct bk_cursor *c)
{
	struct run r = initial_run;
	enum bk_status status = BK_OK;

	if (!get_run(c, &r, true))
		return (BK_EBADMETA);
	*n = (struct seq_map){.first = r.first, .id = r.id, .count = r.count};
	while (status == BK_OK && bk_cursor_left(c) > 0)
		if (!get_run(c, &r, false))
			status = BK_EBADMETA;
		else
			add_newest(n, r);
	if (status != BK_OK)
		seq_map_fini(n);
	return (status);
}
