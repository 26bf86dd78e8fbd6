/* number.c - parses and compares numbers as text, because a double would round long ids. */
#include "bk-read/fields/number.h"

#include "base/text/prefix.h"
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

/* Reads digits with an optional decimal point. Returns false if there is no digit. */
static inline bool
take_decimal(const uint8_t **at, const uint8_t *end, int sign, struct number *n)
{
	const uint8_t *p = *at, *point = NULL, *digits = NULL;

	for (; p < end; p++)
		if (*p == '.' && point == NULL)
			point = p;
		else if (!bk_time_is_digit(*p))
			break;
		else if (digits == NULL && *p != '0')
			digits = p;
	if (p - *at == (point != NULL ? 1 : 0))
		return (false);
	point = point != NULL ? point : p;
	*n = (struct number){0};
	if (digits != NULL)
		*n = (struct number){sign, point - digits + (point < digits),
		    digits, p};
	*at = p;
	return (true);
}

bool
number_parse(struct bk_bytes text, struct number *n)
{
	const uint8_t *p = text.data, *end = p + text.len;
	int sign = take_sign(&p, end);

	if (!take_decimal(&p, end, sign, n))
		return (false);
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

/* A unit is factor * 10^exponent seconds. The first match wins, so "ms" precedes "m". */
static const struct unit {
	const char *name;
	int factor, exponent;
} units[] = {
    {"ms", 1, -3},
    {"s", 1, 0},
    {"\xc2\xb5s", 1, -6}, /* The micro sign. */
    {"\xce\xbcs", 1, -6}, /* The Greek letter mu. */
    {"us", 1, -6},
    {"ns", 1, -9},
    {"m", 60, 0},
    {"h", 3600, 0},
};

/* Reads a number and its unit. Returns the factor that turns *n into seconds, or 0 if the
 * text is invalid. */
static int
take_term(const uint8_t **p, const uint8_t *end, int sign, struct number *n)
{
	if (!take_decimal(p, end, sign, n))
		return (0);
	for (size_t i = 0; i < sizeof(units) / sizeof(*units); i++)
		if (bk_begins_with((struct bk_bytes){*p, (size_t)(end - *p)},
			units[i].name)) {
			*p += strlen(units[i].name);
			n->exponent += units[i].exponent;
			return (units[i].factor);
		}
	return (0);
}

/* Adds factor * |n| to the digits in `places`. Returns false if they overflow. */
static bool
add_term(uint8_t places[2 * DURATION_PLACES], const struct number *n,
    int factor)
{
	int64_t first = DURATION_PLACES - n->exponent, last = first - 1;
	int products[2 * DURATION_PLACES] = {0}, carry = 0;

	if (first < 0)
		return (false);
	if (n->sign == 0 || first >= 2 * DURATION_PLACES)
		return (true);
	for (const uint8_t *p = n->digits;
	     p < n->end && last + 1 < 2 * DURATION_PLACES;)
		products[++last] = factor * (take_digit(&p, n->end) - '0');
	for (int64_t i = last; i >= 0 && (i >= first || carry > 0); i--) {
		carry += products[i] + places[i] - '0';
		places[i] = (uint8_t)('0' + carry % 10);
		carry /= 10;
	}
	return (carry == 0);
}

static bool
parse_duration(struct bk_bytes text, struct amount *a)
{
	const uint8_t *p = text.data, *end = p + text.len;
	int sign = take_sign(&p, end);
	int factor = take_term(&p, end, sign, &a->number);

	if (factor == 1 && p == end)
		return (true);
	memset(a->places, '0', sizeof(a->places));
	while (factor > 0 && add_term(a->places, &a->number, factor)) {
		if (p == end) {
			p = a->places;
			(void)take_decimal(&p, p + sizeof(a->places), sign,
			    &a->number);
			a->number.exponent -= DURATION_PLACES;
			return (true);
		}
		factor = take_term(&p, end, sign, &a->number);
	}
	return (false);
}

enum amount_kind
amount_parse(struct bk_bytes text, struct amount *a)
{
	if (number_parse(text, &a->number))
		a->kind = AMOUNT_NUMBER;
	else
		a->kind =
		    parse_duration(text, a) ? AMOUNT_DURATION : AMOUNT_NONE;
	return (a->kind);
}
