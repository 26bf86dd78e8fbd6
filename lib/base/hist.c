/* hist.c - a histogram with log-linear buckets. */
#include "base/hist.h"

#define STEPS (UINT64_C(1) << BK_HIST_STEP_BITS)

/* Return the index of the bucket for `value`. Each value below STEPS has its
 * own bucket. For larger values, each range from 2^n to 2^(n+1) has STEPS
 * buckets. The bits that follow the value's highest 1 bit select the bucket
 * within the range. */
static unsigned
bucket_of(uint64_t value)
{
	unsigned shift;

	if (value < STEPS)
		return ((unsigned)value);
	shift = 63 - (unsigned)__builtin_clzll(value) - BK_HIST_STEP_BITS;
	return (((shift + 1) << BK_HIST_STEP_BITS) +
	    (unsigned)((value >> shift) - STEPS));
}

/* Return the largest value that falls into a bucket. */
static uint64_t
bucket_top(unsigned bucket)
{
	unsigned shift;
	uint64_t base;

	if (bucket < STEPS)
		return (bucket);
	shift = (bucket >> BK_HIST_STEP_BITS) - 1;
	base = STEPS + (bucket & (STEPS - 1));
	return ((base << shift) + ((UINT64_C(1) << shift) - 1));
}

void
bk_hist_add(struct bk_hist *h, uint64_t value)
{
	bk_hist_add_many(h, value, 1);
}

void
bk_hist_add_many(struct bk_hist *h, uint64_t value, uint64_t n)
{
	h->count += n;
	h->sum += value * n;
	if (value > h->max)
		h->max = value;
	h->bucket[bucket_of(value)] += n;
}

uint64_t
bk_hist_quantile(const struct bk_hist *h, double fraction)
{
	uint64_t wanted = (uint64_t)((double)h->count * fraction), seen = 0;
	unsigned i;

	for (i = 0; i < BK_HIST_BUCKETS; i++) {
		seen += h->bucket[i];
		if (seen > wanted || (seen == h->count && seen > 0))
			return (
			    bucket_top(i) < h->max ? bucket_top(i) : h->max);
	}
	return (0);
}

uint64_t
bk_hist_count_up_to(const struct bk_hist *h, uint64_t limit)
{
	uint64_t seen = 0;
	unsigned i, last = bucket_of(limit);

	for (i = 0; i <= last; i++)
		seen += h->bucket[i];
	return (seen);
}
