/* backlog_totals.c - a table of backlogs by subscriber name. */
#include "hub-relay/core/backlog_totals.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <stdlib.h>
#include <sys/param.h>

/* Return the table key of a name, which is unique and never 0. */
static uint64_t
key_of(uint32_t subscriber)
{
	uint64_t key = subscriber * UINT64_C(0x9e3779b97f4a7c15);

	return (key ^ key >> 32);
}

static struct backlog_total *
find(const struct backlog_totals *t, uint32_t subscriber)
{
	const struct bk_hash_slot *slot = t->n > 0 ?
	    bk_hash_table_find(&t->index, key_of(subscriber), NULL) :
	    NULL;

	return (slot != NULL ? slot->item : NULL);
}

static struct backlog_total *
add(struct backlog_totals *t, uint32_t subscriber)
{
	struct backlog_total *total = xcalloc(1, sizeof(*total));
	struct bk_hash_slot *slot;

	XARRAY_RESERVE(t->all, t->size, t->n + 1);
	slot = xnonnull(bk_hash_table_add(&t->index, key_of(subscriber)));
	total->subscriber = subscriber;
	slot->item = t->all[t->n++] = total;
	return (total);
}

void
backlog_totals_fini(struct backlog_totals *t)
{
	for (size_t i = 0; i < t->n; i++)
		free(t->all[i]);
	free(t->all);
	bk_hash_table_fini(&t->index);
}

void
backlog_totals_count(struct backlog_totals *t, uint32_t subscriber,
    uint64_t count)
{
	struct backlog_total *total;

	if (count == 0 && t->n >= BACKLOG_NAMES_MAX)
		return;
	if ((total = find(t, subscriber)) == NULL)
		total = add(t, subscriber);
	total->count += count;
}

void
backlog_totals_describe(struct backlog_totals *t,
    const struct backlog_total *one)
{
	struct backlog_total *total = find(t, one->subscriber);

	if (total == NULL)
		return;
	total->age_ms = MAX(total->age_ms, one->age_ms);
	total->sized += one->sized;
	total->bytes += one->bytes;
	if (one->bytes > total->topic_bytes) {
		total->topic = one->topic;
		total->topic_bytes = one->bytes;
	}
}

static int
by_count(const void *left, const void *right)
{
	const struct backlog_total *a = *(struct backlog_total *const *)left;
	const struct backlog_total *b = *(struct backlog_total *const *)right;

	if (a->count != b->count)
		return (a->count > b->count ? -1 : 1);
	return (
	    a->subscriber < b->subscriber ? -1 : a->subscriber > b->subscriber);
}

static int
by_size(const void *left, const void *right)
{
	const struct backlog_total *a = *(struct backlog_total *const *)left;
	const struct backlog_total *b = *(struct backlog_total *const *)right;

	if (a->bytes != b->bytes)
		return (a->bytes > b->bytes ? -1 : 1);
	return (by_count(left, right));
}

void
backlog_totals_sort(struct backlog_totals *t)
{
	if (t->n > 0)
		qsort(t->all, t->n, sizeof(struct backlog_total *), by_count);
}

/* Extend each size to the subscriber's other messages, and sort by it. */
static void
sort_by_size(struct backlog_totals *t)
{
	for (size_t i = 0; i < t->n; i++) {
		struct backlog_total *b = t->all[i];

		if (b->sized > 0 && b->count > b->sized)
			b->bytes +=
			    (b->count - b->sized) * (b->bytes / b->sized);
	}
	if (t->n > 0)
		qsort(t->all, t->n, sizeof(struct backlog_total *), by_size);
}

void
backlog_totals_put(struct backlog_totals *t, const struct intern_table *names,
    struct bk_buf *rows)
{
	sort_by_size(t);
	for (size_t i = 0; i < t->n; i++) {
		const struct backlog_total *b = t->all[i];
		const struct bk_hub_sub_state row = {
		    .name = intern_text(names, b->subscriber),
		    .topic = b->topic_bytes >= b->bytes / 2 ?
			b->topic :
			(struct bk_bytes){NULL, 0},
		    .lag = b->count,
		    .oldest_ms = b->sized > 0 ? bk_wall_ms() - b->age_ms : 0,
		    .bytes = b->bytes,
		};

		if (i >= BACKLOG_NAMES_MAX &&
		    !bk_bytes_equal(row.name,
			bk_text_bytes(BK_DEAD_LETTER_SUBSCRIBER)))
			continue;
		if (b->count > 0)
			xcheck(bk_hub_sub_state_put(&row, rows));
	}
}
