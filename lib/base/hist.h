/*
 * hist.h - a fixed-size histogram of durations or sizes. It covers all 64-bit
 * values with an error of at most 1.6%. A zeroed struct is an empty histogram.
 * It is not thread-safe.
 */
#ifndef BK_HIST_H
#define BK_HIST_H

#include <stdint.h>

/* Each range of values from 2^n to 2^(n+1) is divided into 2^BK_HIST_STEP_BITS
 * (64) buckets of equal width. */
#define BK_HIST_STEP_BITS 6
#define BK_HIST_BUCKETS ((64 - BK_HIST_STEP_BITS + 1) << BK_HIST_STEP_BITS)

struct bk_hist {
	uint64_t count;
	uint64_t sum;
	uint64_t max;
	uint64_t bucket[BK_HIST_BUCKETS];
};

void bk_hist_add(struct bk_hist *h, uint64_t value);
/* Record a value n times. */
void bk_hist_add_many(struct bk_hist *h, uint64_t value, uint64_t n);
/* Return the quantile for a fraction from 0 to 1, such as 0.99. The result may
 * exceed the true quantile by up to the width of one bucket. Return 0 if the
 * histogram is empty. */
uint64_t bk_hist_quantile(const struct bk_hist *h, double fraction);
/* Return how many recorded values are at most `limit`. Larger values in the
 * same bucket as `limit` are counted too. */
uint64_t bk_hist_count_up_to(const struct bk_hist *h, uint64_t limit);

#endif
