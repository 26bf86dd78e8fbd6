/* tombstones.c - a sorted array of the tombstones of deleted ledgers. */
#include "bk-bookied/table/tombstones.h"

#include "base/xalloc.h"

#include <stdlib.h>

void
tombstones_add(struct tombstones *t, const struct tombstone *item)
{
	XARRAY_RESERVE(t->items, t->cap, t->n + 1);
	t->items[t->n++] = *item;
}

static int
by_ledger(const void *a, const void *b)
{
	const struct tombstone *x = a, *y = b;

	return (x->ledger_id < y->ledger_id ? -1 : x->ledger_id > y->ledger_id);
}

void
tombstones_sort(struct tombstones *t)
{
	if (t->n > 0)
		qsort(t->items, t->n, sizeof(*t->items), by_ledger);
}

const struct tombstone *
tombstones_find(const struct tombstones *t, int64_t ledger_id)
{
	struct tombstone key = {.ledger_id = ledger_id};

	if (t->n == 0)
		return (NULL);
	return (bsearch(&key, t->items, t->n, sizeof(key), by_ledger));
}

bool
tombstones_hide(const struct tombstones *t, int64_t ledger_id, uint32_t log)
{
	const struct tombstone *tombstone = tombstones_find(t, ledger_id);

	return (tombstone != NULL && log < tombstone->min_log);
}

void
tombstones_fini(struct tombstones *t)
{
	free(t->items);
	*t = (struct tombstones){0};
}
