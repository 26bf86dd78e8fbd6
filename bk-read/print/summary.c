/*
 * summary.c - adds decimal digits exactly, and counts the numbers by their first three digits.
 * Rounding keeps the order of numbers, so the bucket with a rank is that rank's rounded value.
 */
#include "bk-read/print/summary.h"

#include "base/xalloc.h"

#include <assert.h>
#include <stdlib.h>

#define EXPONENT_MAX 1000
#define LENGTH_MAX 1000
#define MEAN_DIGITS 15
#define MALLOC_OVERHEAD 16

/* A limb overflows only after 9 * 10^12 numbers. */
#define LIMB_DIGITS 6
#define LIMB_BASE 1000000
#define CARRY_LIMBS 4 /* An int64_t has at most this many limbs. */
/* The digit for 10^e has the place e + UNIT_PLACE, so every limb's key is positive. */
#define UNIT_PLACE (EXPONENT_MAX + LENGTH_MAX + LIMB_DIGITS)
static_assert(UNIT_PLACE + EXPONENT_MAX + (CARRY_LIMBS + 1) * LIMB_DIGITS <=
	DECIMAL_DIGITS,
    "a sum fits a decimal");

/* A rounded value's bucket is ZERO_BUCKET + sign * (DECADE * biased exponent + digits), so the
 * buckets have the order of their values. */
#define BUCKET_DIGITS 3
#define DECADE 1000
#define ZERO_BUCKET ((2 * EXPONENT_MAX + 2) * DECADE)

bool
summary_accepts(const struct number *n)
{
	return (n->sign == 0 ||
	    (llabs(n->exponent) <= EXPONENT_MAX &&
		n->end - n->digits <= LENGTH_MAX));
}

static void
add_to_sum(struct counters *limbs, const struct decimal *d)
{
	static const int weights[LIMB_DIGITS] = {1, 10, 100, 1000, 10000,
	    100000};
	int limb = 0;

	for (int i = 0; i < d->n; i++) {
		int place = UNIT_PLACE + d->exponent - 1 - i;

		limb += d->sign * (d->digits[i] - '0') *
		    weights[place % LIMB_DIGITS];
		if (place % LIMB_DIGITS != 0 && i + 1 < d->n)
			continue;
		counters_add(limbs, place / LIMB_DIGITS, limb);
		limb = 0;
	}
}

/* Rounds *d, and returns its bucket. */
static int32_t
bucket_of(struct decimal *d)
{
	int32_t distance;

	decimal_round(d, BUCKET_DIGITS);
	distance = d->exponent + EXPONENT_MAX;
	for (int i = 0; i < BUCKET_DIGITS; i++)
		distance = 10 * distance + (i < d->n ? d->digits[i] - '0' : 0);
	return (ZERO_BUCKET + d->sign * distance);
}

static void
value_of(int32_t bucket, struct decimal *d)
{
	int distance = abs(bucket - ZERO_BUCKET);
	uint8_t digits[BUCKET_DIGITS];

	for (int i = BUCKET_DIGITS; i-- > 0; distance /= 10)
		digits[i] = (uint8_t)('0' + distance % 10);
	decimal_set(d,
	    &(struct number){(bucket > ZERO_BUCKET) - (bucket < ZERO_BUCKET),
		distance - EXPONENT_MAX, digits, digits + BUCKET_DIGITS});
}

static void
set_extreme(struct number *extreme, const struct number *n)
{
	size_t len = (size_t)(n->end - n->digits);
	uint8_t *digits = xrealloc((void *)extreme->digits, len + 1);

	memcpy(digits, n->digits, len);
	*extreme = (struct number){n->sign, n->exponent, digits, digits + len};
}

/* Adds `count` numbers to the count and the extremes. */
static inline void
add_range(struct summary *s, int64_t count, const struct number *min,
    const struct number *max)
{
	bool is_min = s->count == 0 || number_compare(min, &s->min) < 0;
	bool is_max = s->count == 0 || number_compare(max, &s->max) > 0;

	s->count += count;
	if (is_min)
		set_extreme(&s->min, min);
	if (is_max)
		set_extreme(&s->max, max);
}

void
summary_add(struct summary *s, const struct number *n)
{
	struct number trimmed;
	struct decimal d;

	assert(summary_accepts(n));
	decimal_set(&d, n);
	trimmed = decimal_number(&d);
	add_range(s, 1, &trimmed, &trimmed);
	add_to_sum(&s->limbs, &d);
	counters_add(&s->buckets, bucket_of(&d), 1);
}

void
summary_join(struct summary *s, const struct summary *other)
{
	assert(other->count > 0);
	add_range(s, other->count, &other->min, &other->max);
	counters_join(&s->limbs, &other->limbs);
	counters_join(&s->buckets, &other->buckets);
}

size_t
summary_size(const struct summary *s)
{
	size_t nslots = (size_t)s->limbs.nslots + s->buckets.nslots;

	if (s->count == 0)
		return (0);
	return (sizeof(*s) + nslots * sizeof(struct counter) +
	    (size_t)(s->min.end - s->min.digits) +
	    (size_t)(s->max.end - s->max.digits) + (size_t)7 * MALLOC_OVERHEAD);
}

void
summary_finish(struct summary *s)
{
	counters_sort(&s->limbs);
	counters_sort(&s->buckets);
}

/* Sets *d to the sum if that is 0 or has this sign. Otherwise returns false. */
static bool
carry_limbs(const struct counters *limbs, int sign, struct decimal *d)
{
	uint8_t text[DECIMAL_DIGITS], *end = text + sizeof(text), *p = end;
	int32_t first = limbs->slots[0].key;
	int32_t last = limbs->slots[limbs->n - 1].key + CARRY_LIMBS;
	int64_t carry = 0;
	struct number sum;

	for (int32_t key = first, i = 0; key <= last; key++) {
		int64_t limb;

		if ((uint32_t)i < limbs->n && limbs->slots[i].key == key)
			carry += sign * limbs->slots[i++].count;
		limb = (carry % LIMB_BASE + LIMB_BASE) % LIMB_BASE;
		carry = (carry - limb) / LIMB_BASE;
		for (int k = 0; k < LIMB_DIGITS; k++, limb /= 10)
			*--p = (uint8_t)('0' + limb % 10);
	}
	if (carry < 0 ||
	    !number_parse((struct bk_bytes){p, (size_t)(end - p)}, &sum))
		return (false);
	sum.sign *= sign;
	sum.exponent += first * LIMB_DIGITS - UNIT_PLACE;
	decimal_set(d, &sum);
	return (true);
}

static void
get_sum(const struct summary *s, struct decimal *d)
{
	decimal_set(d, &(struct number){0});
	if (s->limbs.n > 0 && !carry_limbs(&s->limbs, 1, d))
		(void)carry_limbs(&s->limbs, -1, d);
}

static void
get_percentile(const struct summary *s, int percent, struct decimal *d)
{
	int64_t rank = (s->count * percent + 99) / 100;
	const struct counter *bucket = s->buckets.slots;

	for (; rank > bucket->count; bucket++)
		rank -= bucket->count;
	value_of(bucket->key, d);
}

bool
summary_figure(const struct summary *s, enum figure figure, struct decimal *d)
{
	static const int percents[FIGURES] =
	    {[FIGURE_P50] = 50, [FIGURE_P90] = 90, [FIGURE_P99] = 99};
	struct number result;

	if (figure == FIGURE_SUM || s->count == 0) {
		get_sum(s, d);
		return (figure == FIGURE_SUM);
	}
	if (figure == FIGURE_MEAN) {
		get_sum(s, d);
		decimal_divide(d, s->count, MEAN_DIGITS);
	} else if (percents[figure] > 0) {
		get_percentile(s, percents[figure], d);
	} else {
		decimal_set(d, figure == FIGURE_MIN ? &s->min : &s->max);
	}
	/* Rounding must not carry a figure beyond the extremes. */
	result = decimal_number(d);
	if (number_compare(&result, &s->min) < 0)
		decimal_set(d, &s->min);
	else if (number_compare(&result, &s->max) > 0)
		decimal_set(d, &s->max);
	return (true);
}

void
summary_fini(struct summary *s)
{
	counters_fini(&s->limbs);
	counters_fini(&s->buckets);
	free((void *)s->min.digits);
	free((void *)s->max.digits);
}
