/*
 * time_prefilter.c - implements time_prefilter.h.
 *
 * Each format of time_syntax.c has a date before text such as 4:05, is like
 * 20210309T140507, or is a Unix time. A new format must pass this filter too.
 */
#include "format/time/time_prefilter.h"

#include "format/time/time_syntax.h"

#include <string.h>
#include <sys/param.h>

/* The minutes of a built-in format end within this many bytes. */
#define HEAD_MAX 28
#define BASIC_DATE_DIGITS 8

/* Return whether the five bytes at `p` begin like ".2021", klog's "I0309" or "Mar ". */
static inline bool
may_be_date_part(const uint8_t *p)
{
	if (*p != '.' && (*p < 'A' || *p > 'W'))
		return (false);
	if (bk_time_is_digit(p[1]))
		return (bk_time_is_digit(p[3]) && bk_time_is_digit(p[4]));
	return (p[1] >= 'a' && p[2] >= 'a' && p[3] < '0');
}

/* Return whether the text up to `colon` has a sign of a date. */
static bool
may_have_date(const uint8_t *p, const uint8_t *colon)
{
	for (; p < colon; p++) {
		const uint8_t *start = p;
		bool is_year;

		while (bk_time_is_digit(*p))
			p++;
		is_year = p - start >= 4 && *p >= '-' && *p <= '/';
		/* MySQL's slow log writes "# Time: ". */
		if (is_year || *p == '#' ||
		    (colon - p > 4 && may_be_date_part(p)))
			return (true);
	}
	return (false);
}

/* Return the offset of the last colon that may be in the time of day after a date, or 0. */
static size_t
find_time_of_day(const uint8_t *p, size_t len)
{
	const uint8_t *colon;
	size_t result = 0, at;

	for (size_t seen = 0, next = 1;
	     (colon = memchr(p + next, ':', len - next)) != NULL;
	     next = at + 1) {
		at = (size_t)(colon - p);
		if (len - at < 3 || !bk_time_is_digit(colon[-1]) ||
		    !bk_time_is_digit(colon[2]))
			continue;
		if (may_have_date(p + MAX(seen, at - MIN(at, HEAD_MAX)), colon))
			result = at;
		else
			seen = at;
	}
	return (result);
}

/* Return whether the digits from `start` to `end` may be a Unix time, or a date as in
 * 20210309T140507. */
static inline bool
may_be_numeric_time(const uint8_t *p, size_t len, size_t start, size_t end)
{
	if (end - start >= BK_TIME_UNIX_DIGITS)
		return (start <= 1 || p[start - 1] == '(');
	return (end - start == BASIC_DATE_DIGITS && len - end > 6 &&
	    bk_time_is_digit(p[end + 2]) && bk_time_is_digit(p[end + 6]));
}

size_t
bk_time_searchable_length(struct bk_bytes line)
{
	const uint8_t *p = line.data;
	size_t len = MIN(line.len, BK_TIME_PREFIX_MAX + HEAD_MAX);
	size_t result = find_time_of_day(p, len);

	for (size_t at = result; at < len; at += BASIC_DATE_DIGITS) {
		size_t start = at;

		if (!bk_time_is_digit(p[at]))
			continue;
		while (start > 0 && bk_time_is_digit(p[start - 1]))
			start--;
		while (at < len && bk_time_is_digit(p[at]))
			at++;
		if (may_be_numeric_time(p, len, start, at))
			result = at;
	}
	return (result);
}
