/* runs.c - sets of entry ids, stored as sorted arrays of ranges. */
#include "client/core/runs.h"

#include "base/array.h"

#include <stdlib.h>
#include <string.h>

void
bk_runs_fini(struct bk_runs *r)
{
	free(r->run);
	*r = (struct bk_runs){NULL, 0, 0};
}

/* Return the index of the first range of ids that ends at or after `entry`. */
static size_t
find(const struct bk_runs *r, int64_t entry)
{
	size_t low = 0, high = r->n, middle;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (r->run[middle].last < entry)
			low = middle + 1;
		else
			high = middle;
	}
	return (low);
}

int
bk_runs_add(struct bk_runs *r, int64_t first, int64_t last)
{
	size_t from = find(r, first > 0 ? first - 1 : first), to = from;

	if (last < first)
		return (0);
	while (to < r->n && r->run[to].first - 1 <= last) {
		if (r->run[to].first < first)
			first = r->run[to].first;
		if (r->run[to].last > last)
			last = r->run[to].last;
		to++;
	}
	if (to == from) {
		if (BK_ARRAY_RESERVE(r->run, r->cap, r->n + 1) != 0)
			return (-1);
		memmove(&r->run[from + 1], &r->run[from],
		    (r->n - from) * sizeof(*r->run));
		r->n++;
	} else {
		memmove(&r->run[from + 1], &r->run[to],
		    (r->n - to) * sizeof(*r->run));
		r->n -= to - from - 1;
	}
	r->run[from] = (struct bk_run){first, last};
	return (0);
}

bool
bk_runs_contain(const struct bk_runs *r, int64_t entry)
{
	return (bk_runs_cover(r, entry, entry));
}

int64_t
bk_runs_next(const struct bk_runs *r, int64_t entry)
{
	size_t i = find(r, entry);

	if (i == r->n)
		return (-1);
	return (r->run[i].first > entry ? r->run[i].first : entry);
}

int64_t
bk_runs_skip(const struct bk_runs *r, int64_t entry)
{
	size_t i = find(r, entry);

	if (i == r->n || r->run[i].first > entry)
		return (entry);
	return (r->run[i].last < INT64_MAX ? r->run[i].last + 1 : INT64_MAX);
}

bool
bk_runs_cover(const struct bk_runs *r, int64_t first, int64_t last)
{
	size_t i = find(r, first);

	return (i < r->n && r->run[i].first <= first && r->run[i].last >= last);
}
