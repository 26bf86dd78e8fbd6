/*
 * spans.c - indexes the entry batches of a memtable. Each ledger has a sorted
 * array of its batches' entry id ranges.
 */
#include "bk-bookied/table/spans.h"

#include "base/array.h"
#include "base/lower_bound.h"
#include "bk-bookied/io/hash.h"

#include <stdlib.h>
#include <string.h>

struct ledger_spans {
	UT_hash_handle hh;
	int64_t id;
	struct span *items;
	size_t n, cap;
	bool add_failed; /* Set by uthash if memory ran out. */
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
	struct ledger_spans *l = calloc(1, sizeof(*l));

	if (l == NULL)
		return (NULL);
	l->id = ledger_id;
	HASH_ADD(hh, t->ledgers, id, sizeof(l->id), l);
	if (l->add_failed) {
		free(l);
		return (NULL);
	}
	t->bytes += sizeof(*l);
	return (l);
}

int
spans_reserve(struct spans *t, int64_t ledger_id)
{
	struct ledger_spans *l = find_ledger(t, ledger_id);
	size_t before;

	if (l == NULL && (l = add_ledger(t, ledger_id)) == NULL)
		return (-1);
	before = l->cap;
	if (BK_ARRAY_RESERVE(l->items, l->cap, l->n + 1) == -1)
		return (-1);
	t->bytes += (l->cap - before) * sizeof(*l->items);
	return (0);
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
