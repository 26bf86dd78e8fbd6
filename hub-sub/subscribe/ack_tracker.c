/*
 * ack_tracker.c - a sorted array of unfinished message ids. A finished id stays
 * in the array until its space is needed. The array is freed when it becomes
 * empty.
 */
#include "hub-sub/subscribe/ack_tracker.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define INITIAL_CAPACITY 4

struct tracked_id {
	uint64_t id;
	void *owner;
	bool done;
};

struct ack_tracker {
	size_t first, end, cap; /* row[first] to row[end - 1] are in use */
	uint64_t highest;       /* the highest id that was added */
	struct tracked_id row[];
};

/* Make space for one more id at the end, by compacting or growing the array. */
static struct ack_tracker *
reserve_one(struct ack_tracker *m)
{
	size_t n = 0, cap = m != NULL ? 2 * m->cap : INITIAL_CAPACITY;
	struct ack_tracker *more;

	if (m != NULL && m->end < m->cap)
		return (m);
	if (m != NULL) {
		for (size_t i = m->first; i < m->end; i++)
			if (!m->row[i].done)
				m->row[n++] = m->row[i];
		m->first = 0;
		m->end = n;
		if (n <= m->cap / 2)
			return (m);
	}
	more = xrealloc(m, sizeof(*m) + cap * sizeof(*m->row));
	if (m == NULL)
		more->highest = more->first = more->end = 0;
	more->cap = cap;
	return (more);
}

void
ack_tracker_add(struct ack_tracker **m, uint64_t id, void *owner)
{
	struct ack_tracker *grown = reserve_one(*m);
	size_t at;

	assert(grown->first <= grown->end && grown->end < grown->cap);
	*m = grown;
	/* Find the sorted position of `id`. It is normally the end, but a
	 * shared subscription may deliver ids out of order or repeatedly. */
	for (at = grown->end; at > grown->first && grown->row[at - 1].id >= id;)
		at--;
	if (at == grown->end || grown->row[at].id != id) {
		memmove(grown->row + at + 1, grown->row + at,
		    (grown->end - at) * sizeof(*grown->row));
		grown->end++;
	}
	grown->row[at] = (struct tracked_id){id, owner, false};
	if (id > grown->highest)
		grown->highest = id;
}

static int
compare(const void *key, const void *item)
{
	const struct tracked_id *a = key, *b = item;

	return (a->id < b->id ? -1 : a->id > b->id);
}

static struct tracked_id *
find_unfinished(struct ack_tracker *m, uint64_t id)
{
	struct tracked_id key = {.id = id}, *mark = NULL;

	if (m != NULL)
		mark = bsearch(&key, m->row + m->first, m->end - m->first,
		    sizeof(*m->row), compare);
	return (mark != NULL && !mark->done ? mark : NULL);
}

void **
ack_tracker_owner(struct ack_tracker *m, uint64_t id)
{
	struct tracked_id *mark = find_unfinished(m, id);

	return (mark != NULL ? &mark->owner : NULL);
}

uint64_t
ack_tracker_finish(struct ack_tracker **tracker, uint64_t id)
{
	struct ack_tracker *m = *tracker;
	struct tracked_id *mark = find_unfinished(m, id);
	uint64_t highest;

	if (mark == NULL)
		return (0);
	mark->done = true;
	if (mark != &m->row[m->first])
		return (0);
	while (m->first < m->end && m->row[m->first].done)
		m->first++;
	if (m->first < m->end)
		return (m->row[m->first].id - 1);
	highest = m->highest;
	free(m);
	*tracker = NULL;
	return (highest);
}

void
ack_tracker_free(struct ack_tracker *m)
{
	free(m);
}
