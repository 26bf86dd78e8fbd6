/* decimal.h - rounds, divides and prints the figures of --stats, without binary fractions. */
#ifndef READ_DECIMAL_H
#define READ_DECIMAL_H

#include "bk-read/fields/number.h"

#define DECIMAL_DIGITS 3072
/* The size of a printed decimal, with its sign, padding or exponent, and NUL. */
#define DECIMAL_TEXT (DECIMAL_DIGITS + 32)

/* The value is sign * 0.DIGITS * 10^exponent. Neither the first nor the last of the `n`
 * digits is '0', so zero has none. */
struct decimal {
	int sign, exponent, n;
	uint8_t digits[DECIMAL_DIGITS];
};

/* The number's digits and exponent must fit. */
void decimal_set(struct decimal *d, const struct number *n);
/* Returns the same value, with pointers into *d. */
struct number decimal_number(const struct decimal *d);
/* Rounds to this many significant digits, and a half away from zero. */
void decimal_round(struct decimal *d, int ndigits);
/* Divides by a positive integer, and rounds like decimal_round(). */
void decimal_divide(struct decimal *d, int64_t divisor, int ndigits);
/* Returns roughly part / whole, for 0 < part <= whole. */
double decimal_share(const struct decimal *part, const struct decimal *whole);
/* Writes a number that is valid in JSON. Only very large and small ones get an exponent. */
void decimal_print(const struct decimal *d, char text[DECIMAL_TEXT]);

#endif
