/* id_set.c - keeps ranges of ids in a sorted array. */
#include "base/id_set.h"

#include "base/array.h"
#include "base/lower_bound.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

void
bk_id_set_fini(struct bk_id_set *s)
{
	free(s->ranges);
	*s = (struct bk_id_set){0};
}

/* Return the index of the first range that ends at or after `id`. */
static size_t
search(const struct bk_id_set *s, uint64_t id)
{
	return (BK_LOWER_BOUND(i, 0, s->n, s->ranges[i].last < id));
}

/* This function and the lookups accept every 64-bit value, as runs.c requires. */
int
bk_id_set_add(struct bk_id_set *s, struct bk_id_range r)
{
	size_t at = search(s, r.first - (r.first > 0)), end = at;
	uint64_t after = r.last + (r.last < UINT64_MAX);

	if (BK_ARRAY_RESERVE(s->ranges, s->size, s->n + 1) == -1)
		return (-1);
	for (; end < s->n && s->ranges[end].first <= after; end++) {
		r.first = MIN(r.first, s->ranges[end].first);
		r.last = MAX(r.last, s->ranges[end].last);
	}
	memmove(s->ranges + at + 1, s->ranges + end, (s->n - end) * sizeof(r));
	s->ranges[at] = r;
	s->n = s->n + 1 - (end - at);
	return (0);
}

int
bk_id_set_remove(struct bk_id_set *s, uint64_t id)
{
	size_t at = search(s, id), parts;
	struct bk_id_range r;

	if (at == s->n || s->ranges[at].first > id)
		return (0);
	if (BK_ARRAY_RESERVE(s->ranges, s->size, s->n + 1) == -1)
		return (-1);
	r = s->ranges[at];
	parts = (size_t)(r.first < id) + (size_t)(id < r.last);
	memmove(s->ranges + at + parts, s->ranges + at + 1,
	    (s->n - at - 1) * sizeof(r));
	s->n = s->n - 1 + parts;
	if (r.first < id)
		s->ranges[at++] = (struct bk_id_range){r.first, id - 1};
	if (id < r.last)
		s->ranges[at] = (struct bk_id_range){id + 1, r.last};
	return (0);
}

void
bk_id_set_trim(struct bk_id_set *s, uint64_t last)
{
	size_t gone = search(s, last + 1);

	if (gone == s->n) {
		bk_id_set_fini(s);
		return;
	}
	s->n -= gone;
	memmove(s->ranges, s->ranges + gone, s->n * sizeof(*s->ranges));
	s->ranges[0].first = MAX(s->ranges[0].first, last + 1);
}

const struct bk_id_range *
bk_id_set_from(const struct bk_id_set *s, uint64_t id)
{
	size_t at = search(s, id);

	return (at < s->n ? &s->ranges[at] : NULL);
}

bool
bk_id_set_has(const struct bk_id_set *s, uint64_t id)
{
	const struct bk_id_range *r = bk_id_set_from(s, id);

	return (r != NULL && r->first <= id);
}

uint64_t
bk_id_set_count(const struct bk_id_set *s, struct bk_id_range r)
{
	uint64_t n = 0;

	for (size_t i = search(s, r.first);
	     r.first <= r.last && i < s->n && s->ranges[i].first <= r.last; i++)
		n += MIN(s->ranges[i].last, r.last) -
		    MAX(s->ranges[i].first, r.first) + 1;
	return (n);
}

int
bk_id_range_put(struct bk_buf *list, struct bk_id_range r)
{
	if (bk_buf_put_varint(list, r.first) == -1)
		return (-1);
	return (bk_buf_put_varint(list, r.last));
}

bool
bk_id_range_next(struct bk_cursor *list, struct bk_id_range *r)
{
	uint64_t previous = r->last;

	if (bk_cursor_left(list) == 0)
		return (false);
	r->first = bk_cursor_varint(list);
	r->last = bk_cursor_varint(list);
	if (r->first <= previous || r->last < r->first ||
	    r->last > BK_ID_SET_MAX)
		list->failed = true;
	return (!list->failed);
}

int
bk_id_set_add_list(struct bk_id_set *s, struct bk_bytes list)
{
	struct bk_id_range r = {0};
	struct bk_cursor c;

	bk_cursor_init(&c, list.data, list.len);
	while (bk_id_range_next(&c, &r))
		if (bk_id_set_add(s, r) == -1)
			return (-1);
	return (0);
}
