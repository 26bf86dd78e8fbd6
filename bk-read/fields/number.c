/* number.c - parses and compares numbers as text, because a double would round long ids. */
#include "bk-read/fields/number.h"

#include "format/time/time_syntax.h"

#include <sys/param.h>

#define EXPONENT_MAX (INT64_MAX / 100)

/* Skips a sign, and returns -1 or 1. */
static inline int
take_sign(const uint8_t **p, const uint8_t *end)
{
	if (*p == end || (**p != '-' && **p != '+'))
		return (1);
	return (*(*p)++ == '-' ? -1 : 1);
}

static bool
add_exponent(const uint8_t *p, const uint8_t *end, struct number *n)
{
	int sign = take_sign(&p, end);
	const uint8_t *first = p;
	int64_t value = 0;

	for (; p < end && bk_time_is_digit(*p); p++)
		value = MIN(10 * value + (*p - '0'), EXPONENT_MAX);
	n->exponent += sign * value;
	return (p > first && p == end);
}

bool
number_parse(struct bk_bytes text, struct number *n)
{
	const uint8_t *p = text.data, *end = p + text.len;
	int sign = take_sign(&p, end);
	const uint8_t *first = p, *point = NULL, *digits = NULL;

	for (; p < end; p++)
		if (*p == '.' && point == NULL)
			point = p;
		else if (!bk_time_is_digit(*p))
			break;
		else if (digits == NULL && *p != '0')
			digits = p;
	/* A number needs at least one digit. */
	if (p - first == (point != NULL ? 1 : 0))
		return (false);
	point = point != NULL ? point : p;
	*n = (struct number){0};
	if (digits != NULL)
		*n = (struct number){sign, point - digits + (point < digits),
		    digits, p};
	if (p == end)
		return (true);
	return ((*p == 'e' || *p == 'E') && add_exponent(p + 1, end, n));
}

static inline uint8_t
take_digit(const uint8_t **p, const uint8_t *end)
{
	*p += *p < end && **p == '.';
	return (*p < end ? *(*p)++ : '0');
}

int
number_compare(const struct number *a, const struct number *b)
{
	const uint8_t *p = a->digits, *q = b->digits;
	int64_t difference = a->exponent - b->exponent;

	if (a->sign != b->sign || a->sign == 0)
		return ((a->sign > b->sign) - (a->sign < b->sign));
	while (difference == 0 && (p < a->end || q < b->end))
		difference = take_digit(&p, a->end) - take_digit(&q, b->end);
	return (a->sign * ((difference > 0) - (difference < 0)));
}
