/*
 * timeline.h - finds the age of data that was dated by a clock that jumps.
 *
 * A date is what a clock showed. A moment is a point on a scale that counts only
 * the time that is known to have passed, and so never jumps. Between two jumps, a
 * clock's dates exceed their moments by a constant offset; such a period is a span.
 * All times are in milliseconds, and a zeroed timeline has no jumps.
 */
#ifndef BK_TIMELINE_H
#define BK_TIMELINE_H

#include <stddef.h>
#include <stdint.h>

#define BK_SPANS_MAX 256
/* Two clocks that differ by no more than this agree. */
#define BK_CLOCK_TOLERANCE_MS 2000
/* A clock may date data for this long before or after it is read. */
#define BK_CLOCK_MARGIN_MS 120000

/* The values are the letters of the stored form. */
enum bk_span_kind {
	BK_SPAN_STORE = 's', /* the metadata store's clock */
	BK_SPAN_HUB = 'h', /* a shard's clock that differed from the store's */
	BK_SPAN_FOUND = 'f', /* future dates that were found on ledgers */
};

/* A clock showed each date from `from_ms` to `to_ms` no later than the moment
 * MIN(date - offset_ms, ended_ms), and none before the moment `began_ms`. */
struct bk_span {
	enum bk_span_kind kind;
	int64_t from_ms, to_ms, offset_ms, began_ms, ended_ms;
};

struct bk_timeline {
	/* The store's clock has had this offset since the date `from_ms`. */
	int64_t from_ms, offset_ms;
	size_t n;
	/* The spans are ordered by `ended_ms`. An insertion needs the extra one. */
	struct bk_span spans[BK_SPANS_MAX + 1];
};

/* A date that was shown more than once has several possible ages. Data expires by
 * the least. If even the most is within a limit, so is the age of all later data. */
struct bk_age {
	int64_t least_ms, most_ms;
};

/* The `most_ms` of a future date that no clock is known to have shown. */
#define BK_AGE_UNKNOWN INT64_MAX

/* The store's clock showed `before_ms`, and then `after_ms`. At least `passed_ms`
 * lay between the two, and it may have run for `unseen_ms` with either offset. */
struct bk_clock_step {
	int64_t before_ms, after_ms, passed_ms, unseen_ms;
};

/* Return an allocated copy, or NULL. To save memory, the copy is truncated: it has
 * space for only one more span, and must not be copied by assignment. */
struct bk_timeline *bk_timeline_copy(const struct bk_timeline *t);

/* In these functions, `now_ms` is the present date of the store's clock. */

void bk_timeline_step(struct bk_timeline *t, struct bk_clock_step step);
/* If the timeline is full, two spans are merged, which can only lower ages. */
void bk_timeline_add(struct bk_timeline *t, int64_t now_ms,
    struct bk_span span);
/* Record that a shard's clock started at `from_ms`, and now shows `to_ms`. */
void bk_timeline_add_hub(struct bk_timeline *t, int64_t now_ms, int64_t from_ms,
    int64_t to_ms);
/* Record that data with the dates from `from_ms` to `to_ms` already exists. */
void bk_timeline_add_found(struct bk_timeline *t, int64_t now_ms,
    int64_t from_ms, int64_t to_ms);

/* Return the age of a date. With `by_hub`, it may come from a shard's clock. */
struct bk_age bk_timeline_age(const struct bk_timeline *t, int64_t now_ms,
    int64_t date_ms, bool by_hub);
/* Lower the age of a date to what a machine confirms whose clock shows the earlier
 * time `local_ms`. */
struct bk_age bk_age_limit(struct bk_age age, int64_t date_ms, int64_t now_ms,
    int64_t local_ms);
/* Return how far the store's clock has jumped ahead in the last `period_ms`. */
int64_t bk_timeline_jumped(const struct bk_timeline *t, int64_t now_ms,
    int64_t period_ms);
/* Return whether the store's clock was ever set back from between two dates. */
bool bk_timeline_was_set_back(const struct bk_timeline *t, int64_t from_ms,
    int64_t to_ms);

#endif
