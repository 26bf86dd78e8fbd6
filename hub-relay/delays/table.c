/* table.c - keeps a shard's delayed messages in an array and a binary heap. */
#include "hub-relay/delays/table.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* The queue's indexes must leave room for those of their children. */
#define DELAYS_MAX (UINT32_MAX / 2)

struct delay_topic {
	uint32_t nwaiting;
	bool is_suspended;
};

void
delays_fini(struct delays *t)
{
	free(t->items);
	free(t->queue);
	free(t->topics);
	*t = (struct delays){0};
}

/* Functions that maintain the queue. */

static bool
precedes(const struct delays *t, uint32_t a, uint32_t b)
{
	int64_t due_a = delays_due(t, &t->items[a]);
	int64_t due_b = delays_due(t, &t->items[b]);

	return (due_a != due_b ? due_a < due_b : a < b);
}

static void
enqueue(struct delays *t, uint32_t item)
{
	size_t i = t->nqueued++;

	assert(i < t->queue_size);
	for (; i > 0 && precedes(t, item, t->queue[(i - 1) / 2]);
	     i = (i - 1) / 2)
		t->queue[i] = t->queue[(i - 1) / 2];
	t->queue[i] = item;
}

void
delays_pop(struct delays *t)
{
	uint32_t item = t->queue[--t->nqueued];
	size_t i = 0, child;

	for (; (child = 2 * i + 1) < t->nqueued; i = child) {
		if (child + 1 < t->nqueued &&
		    precedes(t, t->queue[child + 1], t->queue[child]))
			child++;
		if (precedes(t, item, t->queue[child]))
			break;
		t->queue[i] = t->queue[child];
	}
	t->queue[i] = item;
}

static bool
is_eligible(const struct delays *t, const struct delayed *d)
{
	return (!d->has_ended && !delays_is_suspended(t, d->topic));
}

static void
rebuild_queue(struct delays *t)
{
	t->nqueued = 0;
	for (uint32_t i = 0; i < t->nplaced; i++)
		if (is_eligible(t, &t->items[i]))
			enqueue(t, i);
}

const struct delayed *
delays_first(struct delays *t)
{
	for (size_t skipped = 0; t->nqueued > 0; skipped++) {
		if (is_eligible(t, &t->items[t->queue[0]]))
			return (&t->items[t->queue[0]]);
		/* Removing one item costs about as much as queueing 32. */
		if (skipped > t->nplaced / 32)
			rebuild_queue(t);
		else
			delays_pop(t);
	}
	return (NULL);
}

void
delays_suspend(struct delays *t, uint32_t topic)
{
	assert(topic < t->ntopics);
	t->topics[topic].is_suspended = true;
}

bool
delays_is_suspended(const struct delays *t, uint32_t topic)
{
	return (topic < t->ntopics && t->topics[topic].is_suspended);
}

void
delays_resume(struct delays *t)
{
	for (size_t i = 0; i < t->ntopics; i++)
		t->topics[i].is_suspended = false;
	rebuild_queue(t);
}

void
delays_follow_jump(struct delays *t, int64_t step_ms)
{
	for (size_t i = 0; i < t->n; i++)
		if (!t->items[i].is_dated)
			t->items[i].due_ms += step_ms;
	rebuild_queue(t);
}

void
delays_count_downtime(struct delays *t)
{
	for (size_t i = 0; i < t->n && t->items[i].id <= t->downtime.last_id;
	     i++)
		if (!t->items[i].is_dated)
			t->items[i].due_ms -= t->downtime.ms;
	t->downtime = (struct downtime){0};
	rebuild_queue(t);
}

void
delays_set_date_lag(struct delays *t, int64_t lag_ms)
{
	t->date_lag_ms = lag_ms;
	rebuild_queue(t);
}

/* Functions that add, find and end messages. */

int
delays_add(struct delays *t, const struct delayed *d)
{
	size_t ntopics = t->ntopics;

	assert(!d->has_ended && (t->n == 0 || t->items[t->n - 1].id < d->id));
	if (t->n == DELAYS_MAX)
		return (-1);
	XARRAY_RESERVE(t->items, t->size, t->n + 1);
	XARRAY_RESERVE(t->queue, t->queue_size, t->n + 1);
	XARRAY_RESERVE(t->topics, t->ntopics, (size_t)d->topic + 1);
	memset(t->topics + ntopics, 0,
	    (t->ntopics - ntopics) * sizeof(*t->topics));
	t->items[t->n++] = *d;
	t->topics[d->topic].nwaiting++;
	t->nwaiting++;
	t->last_id = MAX(t->last_id, d->id);
	return (0);
}

void
delays_place(struct delays *t, uint64_t last, struct bk_shard_position pos)
{
	for (; t->nplaced < t->n && t->items[t->nplaced].id <= last;
	     t->nplaced++) {
		t->items[t->nplaced].pos = pos;
		enqueue(t, (uint32_t)t->nplaced);
	}
}

size_t
delays_seek(const struct delays *t, uint64_t id)
{
	return (BK_LOWER_BOUND(i, 0, t->n, t->items[i].id < id));
}

struct delayed *
delays_find(const struct delays *t, uint64_t id)
{
	size_t i = delays_seek(t, id);

	return (i < t->n && t->items[i].id == id ? &t->items[i] : NULL);
}

uint32_t
delays_count(const struct delays *t, uint32_t topic)
{
	return (topic < t->ntopics ? t->topics[topic].nwaiting : 0);
}

int64_t
delays_earliest(const struct delays *t)
{
	int64_t due_ms = INT64_MAX;

	for (size_t i = 0; i < t->n; i++)
		if (!t->items[i].has_ended)
			due_ms = MIN(due_ms, t->items[i].due_ms);
	return (due_ms);
}

void
delays_end(struct delays *t, struct delayed *d)
{
	if (d == NULL || d->has_ended)
		return;
	assert(delays_count(t, d->topic) > 0);
	d->has_ended = true;
	t->topics[d->topic].nwaiting--;
	t->nwaiting--;
}

uint32_t
delays_cancel(struct delays *t, uint32_t topic, struct bk_id_range ids)
{
	uint32_t before = delays_count(t, topic);

	for (size_t i = delays_seek(t, ids.first); i < t->n &&
	     t->items[i].id <= ids.last && delays_count(t, topic) > 0;
	     i++)
		if (t->items[i].topic == topic)
			delays_end(t, &t->items[i]);
	return (before - delays_count(t, topic));
}

void
delays_forget_topic(struct delays *t, uint32_t topic)
{
	(void)delays_cancel(t, topic, (struct bk_id_range){0, UINT64_MAX});
}

/* Return a smaller array if most of `array` is unused, and otherwise `array`. */
static void *
shrink(void *array, size_t *capacity, size_t n, size_t size)
{
	void *smaller;

	if (n >= *capacity / 2)
		return (array);
	smaller = xreallocarray(array, n + 1, size);
	*capacity = n + 1;
	return (smaller);
}

void
delays_purge(struct delays *t)
{
	size_t kept = 0, nplaced = 0;

	if (t->nwaiting == t->n)
		return;
	for (size_t i = 0; i < t->n; i++)
		if (!t->items[i].has_ended) {
			nplaced += i < t->nplaced;
			t->items[kept++] = t->items[i];
		}
	assert(kept == t->nwaiting);
	t->n = kept;
	t->nplaced = nplaced;
	t->items = shrink(t->items, &t->size, kept, sizeof(*t->items));
	t->queue = shrink(t->queue, &t->queue_size, kept, sizeof(*t->queue));
	rebuild_queue(t);
}
