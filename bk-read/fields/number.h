/* number.h - reads decimal numbers of any length and durations, and compares them exactly. */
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

enum amount_kind { AMOUNT_NONE, AMOUNT_NUMBER, AMOUNT_DURATION, AMOUNT_KINDS };

/* A sum of several units, such as 1m30s, keeps this many digits on each side of the point. */
#define DURATION_PLACES 24

/* A bare number, or a duration in seconds. `number` points into the parsed text or into
 * `places`, so the struct must not be copied. */
struct amount {
	enum amount_kind kind;
	struct number number;
	uint8_t places[2 * DURATION_PLACES];
};

/* Returns whether the whole text is a number, such as 7, -0.25 or 1e6. */
bool number_parse(struct bk_bytes text, struct number *n);
/* Returns -1, 0 or 1 if `a` is less than, equal to or greater than `b`. */
int number_compare(const struct number *a, const struct number *b);
/* Sets and returns a->kind. Durations have Go's spellings, such as 250ms or -1h0.5m. */
enum amount_kind amount_parse(struct bk_bytes text, struct amount *a);

#endif
