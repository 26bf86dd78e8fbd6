/*
 * ack_tracker.c - a sorted array of outstanding message ids, each with a flag
 * for "finished". The array is freed when it becomes empty.
 */
#include "hub-sub/ack_tracker.h"

#include <stdlib.h>
#include <string.h>

#define INITIAL_CAPACITY 4

struct tracked_id {
	uint64_t id;
	bool done;
};

struct ack_tracker {
	size_t first, end, cap; /* row[first] to row[end - 1] are in use */
	struct tracked_id row[];
};

/* Make space for one more id at the end, by compacting or growing the array. */
static struct ack_tracker *
reserve_one(struct ack_tracker *m)
{
	size_t n = m == NULL ? 0 : m->end - m->first, cap = INITIAL_CAPACITY;
	struct ack_tracker *more;

	if (m != NULL && m->end < m->cap)
		return (m);
	if (m != NULL && m->first >= m->cap / 2) {
		memmove(m->row, m->row + m->first, n * sizeof(*m->row));
		m->first = 0;
		m->end = n;
		return (m);
	}
	if (m != NULL)
		cap = 2 * m->cap;
	more = realloc(m, sizeof(*m) + cap * sizeof(*m->row));
	if (more == NULL)
		return (NULL);
	if (m == NULL)
		more->first = more->end = 0;
	more->cap = cap;
	return (more);
}

int
ack_tracker_add(struct ack_tracker **m, uint64_t id)
{
	struct ack_tracker *grown = reserve_one(*m);
	size_t at;

	if (grown == NULL)
		return (-1);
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
	grown->row[at] = (struct tracked_id){id, false};
	return (0);
}

static int
compare(const void *key, const void *item)
{
	const struct tracked_id *a = key, *b = item;

	return (a->id < b->id ? -1 : a->id > b->id);
}

bool
ack_tracker_finish(struct ack_tracker **tracker, uint64_t id,
    uint64_t *position)
{
	struct ack_tracker *m = *tracker;
	struct tracked_id key = {id, false}, *mark;

	*position = 0;
	if (m == NULL)
		return (false);
	mark = bsearch(&key, m->row + m->first, m->end - m->first,
	    sizeof(*m->row), compare);
	if (mark == NULL || mark->done)
		return (false);
	mark->done = true;
	while (m->first < m->end && m->row[m->first].done)
		*position = m->row[m->first++].id;
	if (m->first == m->end) {
		free(m);
		*tracker = NULL;
	}
	return (true);
}

void
ack_tracker_free(struct ack_tracker *m)
{
	free(m);
}
