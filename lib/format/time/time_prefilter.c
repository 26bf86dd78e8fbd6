/*
 * time_prefilter.c - implements time_prefilter.h with tables that it derives from the
 * patterns of time_syntax.c, so that a new format needs no change here.
 *
 * Each pattern is expanded into its shapes; see bk_time_element_shapes(). A table has one bit
 * for each shape, and compares all shapes with a text at once. Shapes may share a bit, which
 * only lets more text pass.
 */
#include "format/time/time_prefilter.h"

#include "format/time/time_syntax.h"

#include <assert.h>
#include <pthread.h>
#include <string.h>
#include <sys/param.h>

/* The minutes of a built-in format end within this many bytes. */
#define HEAD_MAX 28
/* This many bytes suffice to tell the formats apart. */
#define START_BYTES 10
/* A format without a colon begins with at least this many digits. */
#define DIGITS_MIN 8
#define TIME_OF_DAY "H:M"
#define HOUR_BYTES_MAX 3
#define CLASS_MEMBERS "9Aa \t:_-./,#{]"

struct table {
	/* The shapes that allow a class of byte at an offset, and those of each length. */
	uint64_t allow[HEAD_MAX][sizeof(CLASS_MEMBERS)], end[HEAD_MAX + 1];
};

static uint8_t classes[UINT8_MAX + 1]; /* Class 0 has all other bytes. */
static struct table
    starts; /* The formats' first bytes. A bit stands for a syntax. */
static struct table dates; /* The text before a time of day, backwards. */
static unsigned syntaxes_without_colon;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void
add_shape(struct table *t, const char *shape, size_t len, int step,
    unsigned bit)
{
	for (size_t i = 0; i < len; i++, shape += step) {
		const char literal[] = {*shape, '\0'};
		const char *bytes =
		    *shape == '*' ? BK_TIME_SEPARATORS "." : literal;

		for (; *bytes != '\0'; bytes++)
			t->allow[i][classes[(uint8_t)*bytes]] |= UINT64_C(1)
			    << bit;
	}
	t->end[len] |= UINT64_C(1) << bit;
}

/* Add each shape that consists of the `len` bytes of `shape` and a shape of `pattern`. */
static void
expand(enum bk_time_syntax syntax, const char *pattern, char *shape, size_t len)
{
	static unsigned ndates;
	const char *choices, literal[] = {*pattern, '\0'};

	/* The search for a time skips blanks. */
	if (len > 0 && *shape == ' ')
		return;
	if (strcmp(pattern, TIME_OF_DAY) == 0)
		add_shape(&dates, shape + len - 1, len, -1, ndates++ % 64);
	if (*pattern == '\0') {
		add_shape(&starts, shape, MIN(len, START_BYTES), 1, syntax);
		return;
	}
	if ((choices = bk_time_element_shapes(*pattern)) == nullptr)
		choices = literal;
	do {
		size_t n = strcspn(choices, "|");

		assert(len + n <= HEAD_MAX);
		memcpy(shape + len, choices, n);
		expand(syntax, pattern + 1, shape, len + n);
		choices += n;
	} while (*choices++ != '\0');
}

static void
derive_tables(void)
{
	for (size_t i = 1; i < sizeof(CLASS_MEMBERS); i++)
		classes[(uint8_t)CLASS_MEMBERS[i - 1]] = (uint8_t)i;
	memset(&classes['0'], classes['9'], 10);
	memset(&classes['A'], classes['A'], 26);
	memset(&classes['a'], classes['a'], 26);
	for (enum bk_time_syntax s = BK_SYNTAX_NONE + 1; s < BK_SYNTAX_CUSTOM;
	     s++) {
		char shape[HEAD_MAX];

		expand(s, bk_time_pattern(s), shape, 0);
		if (strstr(bk_time_pattern(s), TIME_OF_DAY) == nullptr)
			syntaxes_without_colon |= 1U << s;
	}
}

/* Return the shapes with which the `len` bytes at `p` begin, in the direction `step`. */
static inline uint64_t
match(const struct table *t, const uint8_t *p, size_t len, int step)
{
	uint64_t left = UINT64_MAX, found = 0;

	for (size_t i = 0; i < MIN(len, HEAD_MAX); i++) {
		if ((left &= t->allow[i][classes[p[(ptrdiff_t)i * step]]]) == 0)
			break;
		found |= left & t->end[i + 1];
	}
	return (found);
}

unsigned
bk_time_possible_syntaxes(struct bk_bytes text)
{
	(void)pthread_once(&once, derive_tables);
	return ((unsigned)match(&starts, text.data, text.len, 1));
}

/* Return whether a date and an hour may precede the offset `colon`. */
static bool
may_follow_date(const uint8_t *p, size_t colon)
{
	for (size_t hour = 1; hour <= HOUR_BYTES_MAX && hour < colon; hour++)
		if (match(&dates, p + colon - hour - 1, colon - hour, -1) != 0)
			return (true);
	return (false);
}

/* Return the offset of the last colon that may be in the time of day after a date, or 0. */
static size_t
find_time_of_day(const uint8_t *p, size_t len)
{
	const uint8_t *colon;

	for (size_t end = len; (colon = memrchr(p, ':', end)) != nullptr;) {
		end = (size_t)(colon - p);
		if (end > 0 && len - end > 2 && bk_time_is_digit(colon[-1]) &&
		    bk_time_is_digit(colon[2]) && may_follow_date(p, end))
			return (end);
	}
	return (0);
}

size_t
bk_time_searchable_length(struct bk_bytes line)
{
	const uint8_t *p = line.data;
	size_t len = MIN(line.len, BK_TIME_PREFIX_MAX + HEAD_MAX), result;

	(void)pthread_once(&once, derive_tables);
	result = find_time_of_day(p, len);
	for (size_t at = result; at < len; at += DIGITS_MIN) {
		size_t start = at;
		uint64_t possible = syntaxes_without_colon;

		if (!bk_time_is_digit(p[at]))
			continue;
		while (start > 0 && bk_time_is_digit(p[start - 1]))
			start--;
		while (at < len && bk_time_is_digit(p[at]))
			at++;
		/* A bare number is a time only at the start, or in the kernel's audit log. */
		if (start > 1 && p[start - 1] != '(')
			possible &= ~(UINT64_C(1) << BK_SYNTAX_UNIX);
		if (at - start >= DIGITS_MIN &&
		    (match(&starts, p + start, len - start, 1) & possible) != 0)
			result = at;
	}
	return (result);
}
