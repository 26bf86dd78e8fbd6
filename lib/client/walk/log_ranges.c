/* log_ranges.c - lists the ledgers of a log, and finds entries by counting. */
#include "client/walk/log_ranges.h"

#include "base/array.h"
#include "client/core/lost.h"

#include <stdlib.h>
#include <sys/param.h>

enum bk_status
bk_ranges_list(struct bk_log_ranges *p)
{
	struct bk_named_log_ledger ledger;
	enum bk_status status;
	uint64_t position = 0;

	while (
	    (status = bk_walk_ledger_at(p->walk, position, &ledger)) == BK_OK) {
		if (BK_ARRAY_GROW(p->items, p->n) != 0)
			return (BK_ENOMEM);
		p->items[p->n++] =
		    (struct bk_listed_ledger){.position = ledger.position,
			.ledger_id = ledger.ledger_id};
		p->end = p->n;
		position = ledger.position + 1;
	}
	return (status == BK_ENOENTRY ? BK_OK : status);
}

void
bk_ranges_fini(struct bk_log_ranges *p)
{
	for (size_t i = 0; i < p->n; i++)
		bk_runs_fini(&p->items[i].found);
	free(p->items);
}

static int
compare_position(const void *key, const void *item)
{
	uint64_t a = *(const uint64_t *)key;
	uint64_t b = ((const struct bk_listed_ledger *)item)->position;

	return ((a > b) - (a < b));
}

size_t
bk_ranges_index(const struct bk_log_ranges *p, uint64_t position)
{
	const struct bk_listed_ledger *found = p->n > 0 ?
	    bsearch(&position, p->items, p->n, sizeof(*p->items),
		compare_position) :
	    NULL;

	return (found != NULL ? (size_t)(found - p->items) : p->n);
}

bool
bk_ranges_split(struct bk_log_ranges *p, size_t i, struct bk_log_ranges *rest)
{
	size_t n = p->end - i;
	struct bk_listed_ledger *items = calloc(n, sizeof(*items));

	if (items == NULL)
		return (false);
	for (size_t k = 0; k < n; k++) {
		items[k] = p->items[i + k];
		p->items[i + k].found = (struct bk_runs){0};
	}
	*rest = (struct bk_log_ranges){.since = p->since,
	    .until = p->until,
	    .width = p->width,
	    .last_size = p->end == p->n ? p->last_size : -1,
	    .items = items,
	    .n = n,
	    .end = n};
	p->end = i;
	return (true);
}

void
bk_ranges_expect(const struct bk_log_ranges *p, size_t first, size_t end,
    bool backwards)
{
	int64_t *ids = calloc(end - first + 1, sizeof(*ids));
	size_t n = 0;

	for (size_t k = first; ids != NULL && k < end; k++) {
		size_t i = backwards ? end - 1 - (k - first) : k;

		if (i + 1 < p->n && !bk_ranges_excludes(p, i))
			ids[n++] = p->items[i].ledger_id;
	}
	bk_walk_expect(p->walk, ids, p->width > 1 ? n : 0, false, p->width);
}

void
bk_ranges_find_end(struct bk_log_ranges *p, enum bk_ledger_end *end)
{
	struct bk_walk *w = p->walk;
	enum bk_status status;
	int64_t last = -1;
	bool is_partial;

	if (p->n == 0)
		return;
	status = bk_walk_open_ledger(w, p->items[p->n - 1].ledger_id);
	if (status == BK_OK && end != NULL &&
	    !bk_is_restored_open(bk_reader_meta(w->reader)))
		status = bk_walk_confirm_end(w, end);
	if (status == BK_OK)
		status = bk_walk_last(w, &last);
	is_partial = status == BK_OK && bk_reader_is_partial(w->reader);
	if (status == BK_OK)
		bk_walk_keep_ledger(w);
	bk_walk_close_ledger(w);
	if ((status == BK_OK && !is_partial) || status == BK_ENOLEDGER)
		p->last_size = last + 1;
}

enum bk_status
bk_ranges_count(const struct bk_log_ranges *p, size_t i, int64_t *n)
{
	enum bk_status status;
	int64_t last = -1;

	if (i + 1 == p->n && p->last_size >= 0) {
		*n = p->last_size;
		return (BK_OK);
	}
	if ((status = bk_walk_open_ledger(p->walk, p->items[i].ledger_id)) ==
	    BK_OK)
		status = bk_walk_last(p->walk, &last);
	bk_walk_close_ledger(p->walk);
	*n = last + 1;
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

static enum bk_status
find_span(const struct bk_log_ranges *p, size_t i, struct bk_entry_span *span)
{
	if (p->since != INT64_MIN || p->until != INT64_MAX)
		return (bk_ranges_span(p, i, span));
	*span = (struct bk_entry_span){0};
	return (bk_ranges_count(p, i, &span->end));
}

enum bk_status
bk_ranges_last(const struct bk_log_ranges *p, int64_t wanted,
    struct bk_range_start *b)
{
	enum bk_status status;
	struct bk_entry_span span;

	for (size_t i = p->end; i-- > p->first;) {
		/* The last ledger is usually enough. */
		if (i + 2 == p->end)
			bk_ranges_expect(p, p->first, i + 1, true);
		status = find_span(p, i, &span);
		if (status == BK_OK && span.is_mixed && wanted != INT64_MAX) {
			status = bk_ranges_count_back(p, i, &span, &wanted);
		} else {
			int64_t n = MIN(wanted, span.end - span.first);

			span.end -= n;
			wanted -= wanted != INT64_MAX ? n : 0;
		}
		if (status != BK_OK && status != BK_ENOLEDGER)
			return (status);
		*b = (struct bk_range_start){i, span.end};
		if (wanted == 0)
			break;
	}
	return (BK_OK);
}

enum bk_status
bk_ranges_first(const struct bk_log_ranges *p, int64_t *skip,
    struct bk_range_start *b)
{
	enum bk_status status;
	struct bk_entry_span span;
	int64_t skipped;

	for (size_t i = p->first; i < p->end; i++) {
		b->ledger = i;
		b->entry = 0;
		if ((status = bk_ranges_span(p, i, &span)) == BK_ENOLEDGER)
			break;
		if (status != BK_OK)
			return (status);
		skipped = span.is_mixed ? 0 : MIN(*skip, span.end - span.first);
		*skip -= skipped;
		b->entry = span.first + skipped;
		if (b->entry < span.end || span.cut ||
		    (i + 1 < p->n &&
			p->items[i + 1].position != p->items[i].position + 1))
			break;
	}
	return (BK_OK);
}
