/* stats.h - sorts the values of --stats by kind, and keeps the summaries of each row. */
#ifndef READ_STATS_H
#define READ_STATS_H

#include "bk-read/fields/skipped_values.h"
#include "bk-read/print/summary.h"

/* The more frequent kind is known only at the end, so a row has a summary of each. */
struct stats_row {
	struct summary *numbers, *durations; /* NULL while they are empty. */
};

/* An amount that is in no summary yet. */
struct deferred_amount {
	uint32_t row;
	int16_t exponent;
	int8_t sign;
	uint8_t kind, len, digits[15];
};

/* A zeroed struct is empty. */
struct stats {
	struct stats_row *rows;
	size_t nrows;
	size_t size;     /* About how many bytes the rows take. */
	int64_t nunread; /* The entries with the key beyond a flaw in JSON. */
	struct skipped_values by_kind[AMOUNT_KINDS];
	enum amount_kind kind; /* The choice of stats_finish(). */
	/* The amounts of stats_defer(), and their number in each row. */
	struct deferred_amount *deferred;
	size_t ndeferred;
	uint8_t *deferred_per_row;
};

/* Counts an entry's value, whose data is NULL without the key. Returns whether it is an
 * amount that the caller must pass to stats_add(). */
bool stats_parse(struct stats *s, struct bk_bytes value, bool is_unread,
    struct amount *a);
/* Adds an amount to a row, which is new if it equals s->nrows. */
void stats_add(struct stats *s, size_t row, const struct amount *a);
/* Like stats_add(), in a struct that will be joined to another. The first amounts of a row are
 * only stored, because that costs less than making a summary and joining it. */
void stats_defer(struct stats *s, size_t row, const struct amount *a);
/* Like stats_add(), for the summaries in a row of another struct. */
void stats_join_row(struct stats *s, size_t row, const struct stats_row *other);
/* Like stats_add(), for an amount that another struct has deferred. */
void stats_join_deferred(struct stats *s, size_t row,
    const struct deferred_amount *d);
/* Adds what stats_parse() has counted in `later`. */
void stats_join_skipped(struct stats *s, const struct stats *later);
/* Chooses the kind, and warns of the values that it leaves out. */
void stats_finish(struct stats *s, const char *key);
/* Returns a row's summary of the chosen kind, or NULL if it is empty. */
const struct summary *stats_summary(const struct stats *s, size_t row);
void stats_fini(struct stats *s);

#endif
