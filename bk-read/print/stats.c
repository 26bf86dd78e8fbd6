/* stats.c - keeps bare numbers and durations apart, and reports what --stats leaves
 * out. */
#include "bk-read/print/stats.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

constexpr uint8_t DEFERRED_PER_ROW = 64;

static bool
is_absent(struct bk_bytes value)
{
	return (value.data == NULL || value.len == 0 ||
	    bk_bytes_equal(value, bk_text_bytes("-")) ||
	    bk_bytes_equal(value, bk_text_bytes("null")));
}

bool
stats_parse(struct stats *s, struct bk_bytes value, bool is_unread,
    struct amount *a)
{
	s->nunread += is_unread;
	if (is_absent(value))
		return (false);
	if (amount_parse(value, a) != AMOUNT_NONE &&
	    !summary_accepts(&a->number))
		a->kind = AMOUNT_NONE;
	(void)skipped_values_add(&s->by_kind[a->kind], value);
	return (a->kind != AMOUNT_NONE);
}

static struct summary **
slot_of(const struct stats *s, size_t row, enum amount_kind kind)
{
	assert(row < s->nrows && kind != AMOUNT_NONE);
	return (kind == AMOUNT_DURATION ? &s->rows[row].durations :
					  &s->rows[row].numbers);
}

static void
add_row_if_new(struct stats *s, size_t row)
{
	if (row < s->nrows)
		return;
	XARRAY_GROW(s->rows, s->nrows);
	s->rows[s->nrows++] = (struct stats_row){0};
	s->size += sizeof(*s->rows);
}

/* Returns a summary, which no longer counts in s->size. */
static struct summary *
begin_change(struct stats *s, size_t row, enum amount_kind kind)
{
	struct summary **summary;

	summary = slot_of(s, row, kind);
	if (*summary == NULL)
		*summary = xcalloc(1, sizeof(**summary));
	s->size -= summary_size(*summary);
	return (*summary);
}

static void
add_number(struct stats *s, size_t row, enum amount_kind kind,
    const struct number *n)
{
	struct summary *summary = begin_change(s, row, kind);

	summary_add(summary, n);
	s->size += summary_size(summary);
}

void
stats_add(struct stats *s, size_t row, const struct amount *a)
{
	add_row_if_new(s, row);
	add_number(s, row, a->kind, &a->number);
}

void
stats_defer(struct stats *s, size_t row, const struct amount *a)
{
	const struct number *n = &a->number;
	size_t len = n->sign != 0 ? (size_t)(n->end - n->digits) : 0;
	struct deferred_amount *d;

	if (row == s->nrows) {
		XARRAY_GROW(s->deferred_per_row, s->nrows);
		s->deferred_per_row[row] = 0;
	}
	add_row_if_new(s, row);
	if (s->deferred_per_row[row] == DEFERRED_PER_ROW ||
	    len > sizeof(d->digits)) {
		add_number(s, row, a->kind, n);
		return;
	}
	s->deferred_per_row[row]++;
	XARRAY_GROW(s->deferred, s->ndeferred);
	d = &s->deferred[s->ndeferred++];
	/* The exponent fits, because of summary_accepts(). Zero does not use it. */
	*d = (struct deferred_amount){(uint32_t)row, (int16_t)n->exponent,
	    (int8_t)n->sign, (uint8_t)a->kind, (uint8_t)len, {}};
	if (len > 0)
		memcpy(d->digits, n->digits, len);
	s->size += sizeof(*d);
}

void
stats_join_deferred(struct stats *s, size_t row,
    const struct deferred_amount *d)
{
	add_number(s, row, d->kind,
	    &(struct number){d->sign, d->exponent, d->digits,
		d->digits + d->len});
}

static void
join_summary(struct stats *s, size_t row, enum amount_kind kind,
    const struct summary *other)
{
	struct summary *summary;

	if (other == nullptr)
		return;
	summary = begin_change(s, row, kind);
	summary_join(summary, other);
	s->size += summary_size(summary);
}

void
stats_join_row(struct stats *s, size_t row, const struct stats_row *other)
{
	add_row_if_new(s, row);
	join_summary(s, row, AMOUNT_NUMBER, other->numbers);
	join_summary(s, row, AMOUNT_DURATION, other->durations);
}

void
stats_join_skipped(struct stats *s, const struct stats *later)
{
	s->nunread += later->nunread;
	for (size_t i = 0; i < AMOUNT_KINDS; i++)
		skipped_values_join(&s->by_kind[i], &later->by_kind[i]);
}

static void
warn_of_skipped(const struct stats *s, const char *key)
{
	const struct skipped_values *texts = &s->by_kind[AMOUNT_NONE];
	const struct skipped_values *others =
	    &s->by_kind[s->kind == AMOUNT_NUMBER ? AMOUNT_DURATION :
						   AMOUNT_NUMBER];
	/* The larger group supplies the example. */
	struct skipped_values all =
	    others->count > texts->count ? *others : *texts;

	all.count = others->count + texts->count;
	skipped_values_warn(&all, "stats", key, s->kind, true);
}

void
stats_finish(struct stats *s, const char *key)
{
	s->kind = s->by_kind[AMOUNT_DURATION].count >
		s->by_kind[AMOUNT_NUMBER].count ?
	    AMOUNT_DURATION :
	    AMOUNT_NUMBER;
	for (size_t i = 0; i < s->nrows; i++)
		if (*slot_of(s, i, s->kind) != NULL)
			summary_finish(*slot_of(s, i, s->kind));
	warn_of_skipped(s, key);
	skipped_values_warn_unread("stats", s->nunread, key);
}

const struct summary *
stats_summary(const struct stats *s, size_t row)
{
	return (*slot_of(s, row, s->kind));
}

static void
free_summary(struct summary *summary)
{
	if (summary != NULL)
		summary_fini(summary);
	free(summary);
}

void
stats_fini(struct stats *s)
{
	for (size_t i = 0; i < s->nrows; i++) {
		free_summary(s->rows[i].numbers);
		free_summary(s->rows[i].durations);
	}
	for (size_t i = 0; i < AMOUNT_KINDS; i++)
		skipped_values_fini(&s->by_kind[i]);
	free(s->rows);
	free(s->deferred);
	free(s->deferred_per_row);
}
