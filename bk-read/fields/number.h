/* number.h - compares decimal numbers of any length exactly. */
#ifndef READ_NUMBER_H
#define READ_NUMBER_H

#include "base/buf.h"

/* The value is sign * 0.DIGITS * 10^exponent. */
struct number {
	int sign; /* -1, 0 or 1. */
	int64_t exponent;
	/* The digits begin with one that is not 0, and may include the decimal point. */
	const uint8_t *digits, *end;
};

/* Returns whether the whole text is a number, such as 7, -0.25 or 1e6. */
bool number_parse(struct bk_bytes text, struct number *n);
/* Returns -1, 0 or 1 if `a` is less than, equal to or greater than `b`. */
int number_compare(const struct number *a, const struct number *b);

#endif
