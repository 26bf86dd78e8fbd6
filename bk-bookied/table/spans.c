/*
 * spans.c - indexes the entry batches of a memtable. Each ledger has a sorted
 * array of its batches' entry id ranges.
 */
#include "bk-bookied/table/spans.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"
#include "bk-bookied/io/hash.h"

#include <stdlib.h>
#include <string.h>

struct ledger_spans {
	UT_hash_handle hh;
	int64_t id;
	struct span *items;
	size_t n, cap;
};

void
spans_fini(struct spans *t)
{
	struct ledger_spans *l = t->ledgers, *next;

	HASH_CLEAR(hh, t->ledgers);
	for (; l != NULL; l = next) {
		next = l->hh.next;
		free(l->items);
		free(l);
	}
}

static struct ledger_spans *
find_ledger(const struct spans *t, int64_t ledger_id)
{
	struct ledger_spans *l;

	HASH_FIND(hh, t->ledgers, &ledger_id, sizeof(ledger_id), l);
	return (l);
}

static struct ledger_spans *
add_ledger(struct spans *t, int64_t ledger_id)
{
	struct ledger_spans *l = xcalloc(1, sizeof(*l));

	l->id = ledger_id;
	HASH_ADD(hh, t->ledgers, id, sizeof(l->id), l);
	t->bytes += sizeof(*l);
	return (l);
}

void
spans_reserve(struct spans *t, int64_t ledger_id)
{
	struct ledger_spans *l = find_ledger(t, ledger_id);
	size_t before;

	if (l == NULL)
		l = add_ledger(t, ledger_id);
	before = l->cap;
	XARRAY_RESERVE(l->items, l->cap, l->n + 1);
	t->bytes += (l->cap - before) * sizeof(*l->items);
}

/* Return the index of the first range that ends at or after `entry_id`. */
static size_t
search(const struct ledger_spans *l, int64_t entry_id)
{
	return (BK_LOWER_BOUND(i, 0, l->n, l->items[i].last < entry_id));
}

void
spans_add(struct spans *t, int64_t ledger_id, const struct span *span)
{
	struct ledger_spans *l = find_ledger(t, ledger_id);
	size_t at = search(l, span->first);

	memmove(l->items + at + 1, l->items + at,
	    (l->n++ - at) * sizeof(*span));
	l->items[at] = *span;
}

uint32_t
spans_find(const struct spans *t, int64_t ledger_id, int64_t first,
    int64_t last)
{
	const struct ledger_spans *l = find_ledger(t, ledger_id);
	size_t at;

	if (l == NULL)
		return (0);
	at = search(l, first);
	return (at < l->n && l->items[at].first <= last ? l->items[at].ref : 0);
}

void
spans_clear(struct spans *t, int64_t ledger_id)
{
	struct ledger_spans *l = find_ledger(t, ledger_id);

	if (l != NULL)
		l->n = 0;
}
