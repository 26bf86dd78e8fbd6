/* span.c - counts a topic's messages, given the gaps between their ids. */
#include "hub-sub/subscribe/span.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <sys/param.h>

#define PART_GROWTH 4

struct span_gap
span_gaps(const struct span *s)
{
	struct span_gap g = {.last = s->before};

	bk_cursor_init(&g.cursor, bk_buf_head(&s->gaps), bk_buf_len(&s->gaps));
	return (g);
}

/* Move to the next gap. Return false at the end, and at a malformed gap. */
static bool
next_gap(const struct span *s, struct span_gap *g)
{
	uint64_t first = bk_cursor_varint(&g->cursor);
	uint64_t last = bk_cursor_varint(&g->cursor);

	if (g->cursor.failed || first <= g->last || last < first ||
	    last > s->last)
		return (false);
	g->first = first;
	g->last = last;
	return (true);
}

struct span *
span_new(const struct bk_hub_response *response)
{
	struct span *s = xcalloc(1, sizeof(*s));

	s->before = MIN(response->consumed, response->last);
	s->last = response->last;
	if (response->jobs.len != 0)
		xbuf_put(&s->gaps, response->jobs.data, response->jobs.len);
	return (s);
}

void
span_free(struct span *s)
{
	if (s != NULL)
		bk_buf_fini(&s->gaps);
	free(s);
}

bool
span_has(const struct span *s, struct span_gap *g, uint64_t id)
{
	while (g->last < id)
		if (!next_gap(s, g))
			return (true);
	return (id < g->first);
}

uint64_t
span_count(const struct span *s, uint64_t after, uint64_t last)
{
	uint64_t count = last - after;

	for (struct span_gap g = span_gaps(s); next_gap(s, &g);)
		if (g.last > after && g.first <= last)
			count -= MIN(g.last, last) - MAX(g.first - 1, after);
	return (count);
}

uint64_t
span_position(const struct span *s, const struct options *o)
{
	uint64_t count = span_count(s, s->before, s->last), position, skip;
	struct span_gap g;

	skip = MIN(o->seek_to - s->counted, count);
	position = s->before + (o->number == NUMBER_SKIP ? skip : count - skip);
	for (g = span_gaps(s); next_gap(s, &g) && g.first - 1 <= position;)
		position += g.last - g.first + 1;
	return (position);
}

bool
span_begin_scan(struct span *s, const struct options *o)
{
	/* A reader that resumes far into a topic must not download all that it skips. */
	if (o->task != TASK_PEEK && o->number == NUMBER_SKIP &&
	    bk_buf_len(&s->gaps) == 0)
		return (false);
	bk_buf_fini(&s->gaps);
	if (o->seek_to >= s->last - s->before)
		return (false);
	s->topic_before = s->before;
	s->topic_last = s->last;
	s->before = s->last = o->number == NUMBER_SKIP ? s->before : s->last;
	return (span_next_scan(s, o));
}

bool
span_next_scan(struct span *s, const struct options *o)
{
	bool is_forward = o->number == NUMBER_SKIP;
	uint64_t count = s->counted + span_count(s, s->before, s->last);
	uint64_t left =
	    is_forward ? s->topic_last - s->last : s->before - s->topic_before;
	uint64_t size = MAX(o->seek_to, PART_GROWTH * (s->last - s->before));

	if (count >= o->seek_to || left == 0)
		return (false);
	size = MIN(size, left);
	s->counted = count;
	s->before = is_forward ? s->last : s->before - size;
	s->known = s->scanned = s->before;
	s->scan_end = s->last = s->before + size;
	bk_buf_fini(&s->gaps);
	return (true);
}

/* Record that no further message before `id` counts. */
static void
add_gap(struct span *s, uint64_t id)
{
	uint64_t first = s->known + 1;

	s->known = MAX(s->known, id);
	if (id <= first)
		return;
	xbuf_put_varint(&s->gaps, first);
	xbuf_put_varint(&s->gaps, id - 1);
}

void
span_add(struct span *s, uint64_t id, bool counts)
{
	s->scanned = MAX(s->scanned, id);
	if (counts && id <= s->last)
		add_gap(s, id);
	if (s->scanned >= s->scan_end)
		add_gap(s, s->last + 1);
}
