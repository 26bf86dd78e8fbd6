/* decimal.c - long arithmetic on decimal digits. */
#include "bk-read/print/decimal.h"

#include <assert.h>
#include <stdio.h>
#include <sys/param.h>

/* A number that would need more padding zeros than this is printed with an exponent. */
#define PADDING_MAX 20
#define SHARE_DIGITS 6

static void
trim_zeros(struct decimal *d)
{
	while (d->n > 0 && d->digits[d->n - 1] == '0')
		d->n--;
}

static int
digit_at(const struct decimal *d, int i)
{
	return (i >= 0 && i < d->n ? d->digits[i] - '0' : 0);
}

void
decimal_set(struct decimal *d, const struct number *n)
{
	d->sign = n->sign;
	d->exponent = d->n = 0;
	if (n->sign == 0)
		return;
	assert(n->end - n->digits <= DECIMAL_DIGITS);
	d->exponent = (int)n->exponent;
	for (const uint8_t *p = n->digits; p < n->end; p++)
		if (*p != '.')
			d->digits[d->n++] = *p;
	trim_zeros(d);
}

struct number
decimal_number(const struct decimal *d)
{
	return (
	    (struct number){d->sign, d->exponent, d->digits, d->digits + d->n});
}

void
decimal_round(struct decimal *d, int ndigits)
{
	bool rounds_up = digit_at(d, ndigits) >= 5;

	d->n = MIN(d->n, ndigits);
	while (rounds_up && d->n > 0 && d->digits[d->n - 1] == '9')
		d->n--;
	if (!rounds_up) {
		trim_zeros(d);
	} else if (d->n > 0) {
		d->digits[d->n - 1]++;
	} else {
		d->digits[d->n++] = '1';
		d->exponent++;
	}
}

void
decimal_divide(struct decimal *d, int64_t divisor, int ndigits)
{
	int64_t rest = 0;
	int n = 0;

	assert(divisor > 0 && divisor < INT64_MAX / 10);
	/* The quotient overwrites only digits that have been read. */
	for (int i = 0; d->sign != 0 && n <= ndigits; i++) {
		rest = 10 * rest + digit_at(d, i);
		if (n == 0 && rest < divisor)
			d->exponent--;
		else
			d->digits[n++] = (uint8_t)('0' + rest / divisor);
		rest %= divisor;
	}
	d->n = n;
	decimal_round(d, ndigits);
}

double
decimal_share(const struct decimal *part, const struct decimal *whole)
{
	int shift = whole->exponent - part->exponent;
	double numerator = 0, denominator = 0;

	assert(part->sign > 0 && whole->sign > 0 && shift >= 0);
	for (int i = 0; i < SHARE_DIGITS; i++) {
		numerator = 10 * numerator + digit_at(part, i - shift);
		denominator = 10 * denominator + digit_at(whole, i);
	}
	return (numerator / denominator);
}

/* Writes the digits with a point after the first `whole`, and pads them with zeros up to
 * that point. Returns the end of the text. */
static char *
put_digits(char *p, const struct decimal *d, int whole)
{
	if (whole <= 0)
		*p++ = '0';
	for (int i = MIN(whole, 0); i < MAX(whole, d->n); i++) {
		if (i == whole)
			*p++ = '.';
		*p++ = (char)('0' + digit_at(d, i));
	}
	return (p);
}

/* --stats prints seven figures in each row, so the usual forms avoid the cost of snprintf(). */
void
decimal_print(const struct decimal *d, char text[DECIMAL_TEXT])
{
	int whole = d->n > 0 ? d->exponent : 0;
	int padding = whole > 0 ? whole - d->n : -whole;
	char *p = text;

	if (d->n > 0 && d->sign < 0)
		*p++ = '-';
	if (padding <= PADDING_MAX) {
		*put_digits(p, d, whole) = '\0';
		return;
	}
	p = put_digits(p, d, 1);
	(void)snprintf(p, (size_t)(text + DECIMAL_TEXT - p), "e%d", whole - 1);
}
